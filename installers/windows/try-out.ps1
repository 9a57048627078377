# Installs Hearth, opens it with an invitation, checks the app and its node, reopens its window, and removes the programs. For the release
# workflow, on a new system.
$ErrorActionPreference = "Stop"
$package = Get-ChildItem "target\packages\hearth_*_x64-setup.exe" | Select-Object -First 1
$programs = "$env:LOCALAPPDATA\Hearth"
$folder = "$env:LOCALAPPDATA\hearth-node"

# MainWindowHandle and CloseMainWindow won't do, because Windows counts the app's transparent helper windows as visible too.
Add-Type -Namespace Win32 -Name User -MemberDefinition @'
[DllImport("user32.dll", CharSet = CharSet.Unicode)] public static extern IntPtr FindWindow(string className, string title);
[DllImport("user32.dll")] public static extern bool IsWindowVisible(IntPtr window);
[DllImport("user32.dll")] public static extern bool PostMessage(IntPtr window, uint message, IntPtr wParam, IntPtr lParam);
'@
$WM_CLOSE = 0x10

function Find-Window { [Win32.User]::FindWindow("Tauri Window", "Hearth") }

function Wait-Until($What, $Condition) {
  $deadline = (Get-Date).AddMinutes(2)
  while (-not (& $Condition)) {
    if ((Get-Date) -gt $deadline) { throw "timed out waiting for $What" }
    Start-Sleep -Seconds 1
  }
}

# Waits for the window and closes it. A deadlocked app can neither show its window nor close it.
function Close-Window($Name) {
  Wait-Until "$Name to appear" { [Win32.User]::IsWindowVisible((Find-Window)) }
  $null = [Win32.User]::PostMessage((Find-Window), $WM_CLOSE, [IntPtr]::Zero, [IntPtr]::Zero)
  Wait-Until "$Name to close" { (Find-Window) -eq [IntPtr]::Zero }
}

Start-Process $package.FullName "/S" -Wait

Start-Process "hearth://join/1/aB"
Wait-Until "the node to answer" {
  # Exit code 1: no node answers. 3: it answers, and signs nothing without a cluster.
  & "$programs\hearth.exe" status --data-dir $folder | Out-Null
  $LASTEXITCODE -ne 1
}
$app = Get-Process hearth-app
# A second invitation reaches the same app.
Start-Process "hearth://join/1/aB"
Start-Sleep -Seconds 5
if (@(Get-Process hearth-app).Count -ne 1) { throw "there is not exactly one app" }
if ((Get-Process hearth).MainWindowHandle -ne 0) { throw "the node has a window" }

# The app keeps running without its window, and opens a new one for a link or a second launch.
Close-Window "the first window"
Start-Process "hearth://join/1/aB"
Close-Window "the window for a link"
Start-Process "$programs\hearth-app.exe"
Close-Window "the window for a second launch"
if ($app.HasExited) { throw "the app quit when its window closed" }

# The documented command reaches the script, which refuses the administrator of this workflow.
$ErrorActionPreference = "Continue"
$answer = powershell -ExecutionPolicy Bypass -File "$programs\always-on.ps1" install 2>&1 | Out-String
if ($answer -notmatch "without administrator rights") { throw $answer }
$ErrorActionPreference = "Stop"

Start-Process "$programs\uninstall.exe" "/S" -Wait
Start-Sleep -Seconds 10
if (Test-Path "$programs\hearth.exe") { throw "the programs are still there" }
if (-not (Test-Path $folder)) { throw "the data folder was deleted" }
exit 0
