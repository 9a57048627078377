# Starts the node at boot, before anyone signs in, as its user. The app has a switch for this, under Settings, Node. In a PowerShell:
#   powershell -ExecutionPolicy Bypass -File "$env:LOCALAPPDATA\Hearth\always-on.ps1" install
#   powershell -ExecutionPolicy Bypass -File "$env:LOCALAPPDATA\Hearth\always-on.ps1" remove
# The system asks for an administrator. The other words are for the task (run) and for updates by hand (stop).
#
# Every program of the user can change this folder. With administrator rights, only the two texts below run. They use no file of the user.
param(
  [Parameter(Mandatory)][ValidateSet("stop", "run", "install", "remove")][string]$What,
  [string]$DataFolder = "$env:LOCALAPPDATA\hearth-node"
)
$ErrorActionPreference = "Stop"
$program = Join-Path $PSScriptRoot "hearth.exe"

# Stops the node after the duty in progress. The app and the task may start it again.
function Stop-Node {
  & $program stop --yes --temporary --data-dir $DataFolder
}

if ($What -eq "run") {
  New-Item -ItemType Directory -Force -Path $DataFolder | Out-Null
  # A power cut during an update can leave the program without its name. The node then undoes the rest of the update.
  if (-not (Test-Path -LiteralPath $program)) {
    $old = Get-ChildItem -LiteralPath $PSScriptRoot -Filter "hearth.previous-*.exe" | Sort-Object LastWriteTime | Select-Object -Last 1
    if ($old) { Rename-Item -LiteralPath $old.FullName -NewName "hearth.exe" }
  }
  # Runs until the node is stopped. Sends an alert after an unexpected exit.
  while ($true) {
    # Replaces a node that the app started. Its duty in progress is finished first.
    Stop-Node
    & $program run --wait-for-cluster --kept-running-by system --data-dir $DataFolder --log-file "$DataFolder\hearth.log"
    if ($LASTEXITCODE -eq 0) { return }
    & $program report-exit --result exit-code --exit-status "$LASTEXITCODE" --data-dir $DataFolder
    Start-Sleep -Seconds 60
  }
}

$self = [Security.Principal.WindowsIdentity]::GetCurrent()
if (([Security.Principal.WindowsPrincipal]$self).IsInRole([Security.Principal.WindowsBuiltInRole]::Administrator)) {
  throw "Run this in a PowerShell without administrator rights, because other programs can change the files here. The system asks for them."
}

if ($What -eq "stop") {
  Stop-Node
  return
}

# The texts have no double quotes, because they are an argument. The module path of the user could replace the commands.
$install = @'
$ErrorActionPreference = 'Stop'
$env:PSModulePath = $PSHOME + '\Modules'
$asUser = '-NoProfile -NonInteractive -WindowStyle Hidden -ExecutionPolicy Bypass -Command & $env:LOCALAPPDATA\Hearth\always-on.ps1 run'
$action = New-ScheduledTaskAction -Execute powershell.exe -Argument $asUser
$trigger = New-ScheduledTaskTrigger -AtStartup
$principal = New-ScheduledTaskPrincipal -UserId USER -LogonType S4U -RunLevel Limited
$again = @{ RestartCount = 255; RestartInterval = New-TimeSpan -Minutes 1; ExecutionTimeLimit = [TimeSpan]::Zero; MultipleInstances = 'IgnoreNew' }
$settings = New-ScheduledTaskSettingsSet -AllowStartIfOnBatteries -DontStopIfGoingOnBatteries -StartWhenAvailable -Priority 4 @again
$null = Register-ScheduledTask -TaskName 'Hearth node' -Action $action -Trigger $trigger -Principal $principal -Settings $settings -Force
Start-ScheduledTask -TaskName 'Hearth node'
'@
$remove = @'
$ErrorActionPreference = 'Stop'
$env:PSModulePath = $PSHOME + '\Modules'
Unregister-ScheduledTask -TaskName 'Hearth node' -Confirm:$false
'@

$text = if ($What -eq "install") { $install.Replace("USER", $self.User.Value) } else { $remove }
$powershell = Join-Path ([Environment]::GetFolderPath("System")) "WindowsPowerShell\v1.0\powershell.exe"
$arguments = '-NoProfile -NonInteractive -Command "' + ($text -replace "\r?\n", "; ") + '"'
try {
  $asked = Start-Process $powershell $arguments -Verb RunAs -WindowStyle Hidden -Wait -PassThru
} catch {
  # The owner said no.
  exit 126
}
if ($asked.ExitCode -ne 0) { exit 1 }
if ($What -eq "remove") { Stop-Node }
exit 0
