#Requires -RunAsAdministrator
#Requires -PSEdition Desktop
<#
.SYNOPSIS
Registers one node as the service AkkaKv. This script has never run on Windows; see docs/operating/deployment.md.
.PARAMETER Directory
Contains akkakv.json and the folder certs. The script creates the folder data in it.
#>
param(
    [Parameter(Mandatory)] [ValidatePattern('^[a-zA-Z0-9][a-zA-Z0-9._-]*$')] [string] $Node,
    [string] $Program = "$env:ProgramFiles\AkkaKv\AkkaKv.Server.exe",
    [string] $Directory = "$env:ProgramData\AkkaKv"
)
$ErrorActionPreference = 'Stop'

function Invoke-Program([string] $Name, [string[]] $Arguments) {
    & $Name @Arguments
    if ($LASTEXITCODE -ne 0) { throw "$Name failed with exit code $LASTEXITCODE. Run 'sc.exe delete AkkaKv' before you retry." }
}

$config = Convert-Path "$Directory\akkakv.json"
$certs = Convert-Path "$Directory\certs"
$data = (New-Item -ItemType Directory -Force "$Directory\data").FullName
$command = '"{0}" --config "{1}" --node {2} --data "{3}" --certs "{4}"' -f (Convert-Path $Program), $config, $Node, $data, $certs
$account = 'NT SERVICE\AkkaKv'

if (-not [Diagnostics.EventLog]::SourceExists('AkkaKv')) { New-EventLog -LogName Application -Source AkkaKv }
New-Service -Name AkkaKv -BinaryPathName $command -Description "AkkaKv node $Node" -StartupType Manual
Invoke-Program sc.exe 'config', 'AkkaKv', 'obj=', $account, 'start=', 'auto'
Invoke-Program sc.exe 'failure', 'AkkaKv', 'reset=', '3600', 'actions=', 'restart/5000/restart/60000'
Invoke-Program sc.exe 'failureflag', 'AkkaKv', '1'

# Only the system, the administrators and the service may read the keys and the data.
Invoke-Program icacls.exe $Directory, '/inheritance:r', '/grant:r', '*S-1-5-18:(OI)(CI)F', '*S-1-5-32-544:(OI)(CI)F', "${account}:(OI)(CI)RX"
Invoke-Program icacls.exe $data, '/grant:r', "${account}:(OI)(CI)M"
