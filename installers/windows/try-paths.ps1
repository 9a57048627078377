# Runs the text that always-on.ps1 gives to an administrator, with difficult paths and with stand-ins for the commands of Windows. It changes
# nothing, and runs in the PowerShell of any system.
$ErrorActionPreference = "Stop"
$script = [Management.Automation.Language.Parser]::ParseFile("$PSScriptRoot/always-on.ps1", [ref]$null, [ref]$null)
foreach ($statement in $script.EndBlock.Statements -match '^(\$install = |function Get-InstallText)') {
  . ([scriptblock]::Create($statement))
}

$seen = @{}
foreach ($name in "New-ScheduledTaskSettingsSet", "New-ScheduledTaskPrincipal", "New-ScheduledTaskTrigger", "New-ScheduledTask",
  "Export-ScheduledTask", "Start-ScheduledTask", "Remove-NetFirewallRule") {
  Set-Item "function:$name" {}
}
function New-ScheduledTaskAction($Execute, $Argument) { $seen.Task = $Argument }
function New-NetFirewallRule($DisplayName, $Program, $Protocol, $LocalPort) { $seen[$Protocol] = "$Program $LocalPort" }
function New-Object {
  $scheduler = [pscustomobject]@{}
  foreach ($name in "Connect", "GetFolder", "RegisterTask") { $scheduler | Add-Member ScriptMethod $name { $this } }
  $scheduler
}
$env:USERNAME = "maya"

$quote = [char]0x2019
foreach ($name in "Anna Maria", "O'Brien", "O$($quote)Brien", "'; throw 1; '", '$(throw 1) $env:PATH $1', 'a`b & [c] {0}', "<SID>") {
  $local = "C:\Users\$name\AppData\Local"
  $node = "$local\Hearth\hearth.exe"
  $text = Get-InstallText $node "$local\" "PC\maya" "S-1-5-21-1-2-3-1001" @("3610,13001", "12001")
  if ($text.Contains($name) -or $text.Contains('"')) { throw "$name is in the command" }

  $seen.Clear()
  $null = & ([scriptblock]::Create(($text.Replace("exit 0", "") -replace "\r?\n", "; ")))
  if (-not $seen.Task.EndsWith("-File `"$local\Hearth\always-on.ps1`" run -LocalData `"$local`"")) { throw "$name became $($seen.Task)" }
  if ($seen.TCP -cne "$node 3610 13001" -or $seen.UDP -cne "$node 12001") { throw "$name became $($seen.TCP)" }
}

foreach ($case in @(('C:\a" -Command "b', "1"), ("C:\a|b", "1"), ("C:\a", "1; exit"), ("C:\a", "Any"), ("C:\a", "1`n"))) {
  $text = try { Get-InstallText "C:\hearth.exe" $case[0] "PC\maya" "S-1-5" @($case[1], "1") } catch { $null }
  if ($text) { throw "accepted: $case" }
}
"All paths stay data."
