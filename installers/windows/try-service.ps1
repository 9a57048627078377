# Turns on "Always on" for a new standard account, and checks its node and the firewall. For the release workflow, on a new system.
# A workflow cannot answer the user account control, so its administrator runs the command that the account's script shows.
$ErrorActionPreference = "Stop"
$name = "Ann O'Neil`$x"
$password = ConvertTo-SecureString "A1!$([guid]::NewGuid())" -AsPlainText -Force
$account = New-LocalUser $name -Password $password
# Users, and Performance Log Users, who may log on as a batch job.
"S-1-5-32-545", "S-1-5-32-559" | ForEach-Object { Add-LocalGroupMember -SID $_ -Member $account }
$credential = [pscredential]::new($name, $password)

# Runs a program as that account. Returns its exit code and its output.
function Invoke-AsUser($Program, $Arguments) {
  $output = "$env:PUBLIC\output.txt"
  $options = @{ Credential = $credential; LoadUserProfile = $true; WorkingDirectory = $env:PUBLIC; RedirectStandardOutput = $output }
  $process = Start-Process $Program $Arguments @options -Wait -PassThru
  @{ Code = $process.ExitCode; Output = Get-Content $output -Raw }
}

$null = Invoke-AsUser cmd.exe "/c exit"
# A process inherits the variables of this one.
$env:USERPROFILE = (Get-CimInstance Win32_UserProfile | Where-Object SID -eq $account.SID.Value).LocalPath
$env:LOCALAPPDATA = "$env:USERPROFILE\AppData\Local"
$env:TEMP = $env:TMP = "$env:LOCALAPPDATA\Temp"
$node = "$env:LOCALAPPDATA\Hearth\hearth.exe"
Copy-Item "target\packages\hearth_*_x64-setup.exe" "$env:PUBLIC\setup.exe"
$null = Invoke-AsUser "$env:PUBLIC\setup.exe" "/S"

$text = (Invoke-AsUser powershell.exe "-ExecutionPolicy Bypass -File `"$env:LOCALAPPDATA\Hearth\always-on.ps1`" show").Output
function Get-Credential { $credential }
$null = & ([scriptblock]::Create($text.Replace("exit 0", "")))

$deadline = (Get-Date).AddMinutes(2)
# Exit code 1: no node answers.
while ((Invoke-AsUser $node "status --data-dir `"$env:LOCALAPPDATA\hearth-node`"").Code -eq 1) {
  if ((Get-Date) -gt $deadline) { throw "no node answers. Result of the task: $((Get-ScheduledTaskInfo 'Hearth node').LastTaskResult)" }
  Start-Sleep -Seconds 1
}
if ((Invoke-AsUser $node "service-state").Output.Trim() -ne "on") { throw "the account does not see its task" }

$rules = @(Get-NetFirewallRule -DisplayName "Hearth node" | Where-Object { $_.Direction -eq "Inbound" -and $_.Action -eq "Allow" })
if ($rules.Count -ne 2) { throw "the firewall lacks a rule" }
if (($rules | Get-NetFirewallApplicationFilter).Program -ne $node) { throw "a rule names another program" }
$ports = ($rules | Get-NetFirewallPortFilter).LocalPort
if ($ports -notcontains "3610" -or $ports -contains "3620" -or $ports -contains "Any") { throw "the firewall admits: $ports" }
