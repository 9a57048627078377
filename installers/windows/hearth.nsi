; Installer for Windows. It runs as the user, only for that user, and asks nothing. `cargo xtask bundle --windows` builds it and defines:
;   VERSION   such as 0.3.0 or 0.3.0-beta.1
;   PROGRAMS  folder with all installed files
;   OUTPUT    path of the installer
;   QUICK     only for development builds, whose best compression takes minutes
; sign.sh also defines:
;   SIGN      command that signs the uninstaller, whose path it gets as its last argument

; Like the programs, the installer has 64 bits, because Wine may run no others. NSIS for Windows builds only 32, which Windows runs as well.
!if /FileExists "${NSISDIR}/Stubs/lzma_solid-amd64-unicode"
  Target amd64-unicode
!endif
Unicode true
!ifdef QUICK
  SetCompress off
!else
  SetCompressor /SOLID lzma
!endif
; File times would make each build differ.
SetDateSave off
!ifdef SIGN
  !uninstfinalize '${SIGN} "%1"' = 0
!endif
!include "MUI2.nsh"
!include "LogicLib.nsh"

!define APP_ID "org.hearth.app"
!define UNINSTALL_KEY "Software\Microsoft\Windows\CurrentVersion\Uninstall\Hearth"
!define WEBVIEW_KEY "Microsoft\EdgeUpdate\Clients\{F3017226-FE2A-4295-8BDF-00C3A9A7E4C5}"
!define NO_CRASH_REPORTS "Software\Microsoft\Windows\Windows Error Reporting\ExcludedApplications"
!define RUN_KEY "Software\Microsoft\Windows\CurrentVersion\Run"
!define DATA_FOLDER "$LOCALAPPDATA\hearth-node"
!define CLIENTS "${DATA_FOLDER}\clients.json"

Name "Hearth"
OutFile "${OUTPUT}"
; The always-on task and its firewall rules name the programs here.
InstallDir "$LOCALAPPDATA\Hearth"
RequestExecutionLevel user
; This field takes only numbers, so a preview loses its suffix.
!searchparse "v${VERSION}-" "v" NUMERIC_VERSION "-"
VIProductVersion "${NUMERIC_VERSION}.0"
VIAddVersionKey "ProductName" "Hearth"
VIAddVersionKey "CompanyName" "The Hearth developers"
VIAddVersionKey "FileDescription" "Installer of Hearth"
VIAddVersionKey "FileVersion" "${VERSION}"
VIAddVersionKey "LegalCopyright" "MIT OR Apache-2.0"

!cd "${PROGRAMS}"
!define MUI_ICON "icon.ico"
!define MUI_UNICON "icon.ico"
!insertmacro MUI_PAGE_INSTFILES
!define MUI_FINISHPAGE_RUN "$INSTDIR\hearth-app.exe"
!define MUI_FINISHPAGE_RUN_TEXT "Open Hearth"
!insertmacro MUI_PAGE_FINISH
!define MUI_UNCONFIRMPAGE_TEXT_TOP "This removes Hearth. Your key shares and signing history will stay in ${DATA_FOLDER}."
!insertmacro MUI_UNPAGE_CONFIRM
!insertmacro MUI_UNPAGE_INSTFILES
!insertmacro MUI_LANGUAGE "English"

; Runs a program without a window. $0 is its exit code.
!macro Run COMMAND
  nsExec::Exec '${COMMAND}'
  Pop $0
!macroend
!define Run "!insertmacro Run"

; $0 is 0 if the always-on task or its firewall rules exist.
!macro FindAlwaysOn
  ${Run} 'schtasks.exe /Query /TN "Hearth node"'
  ${If} $0 != 0
    ${Run} 'netsh.exe advfirewall firewall show rule name="Hearth node"'
  ${EndIf}
!macroend

; A program that is still ending can be renamed, but not replaced. The next update deletes the old file.
!macro MoveAway NAME
  Delete "$INSTDIR\${NAME}.old"
  Rename "$INSTDIR\${NAME}" "$INSTDIR\${NAME}.old"
  Delete "$INSTDIR\${NAME}.old"
!macroend

; Removes one folder of the manual, and leaves any file that the installer didn't put there.
!macro RemovePages FOLDER
  Delete "$INSTDIR\${FOLDER}\*.html"
  Delete "$INSTDIR\${FOLDER}\*.png"
  Delete "$INSTDIR\${FOLDER}\*.svg"
  RMDir "$INSTDIR\${FOLDER}"
!macroend

Section
  ; $1: whether the app or its node was running.
  StrCpy $1 0
  ${If} ${FileExists} "$INSTDIR\hearth-app.exe"
    ; First, because the app restarts a node that ends.
    ${Run} 'taskkill.exe /F /IM hearth-app.exe'
    ${If} $0 == 0
      StrCpy $1 1
    ${EndIf}
  ${EndIf}
  ${If} ${FileExists} "$INSTDIR\hearth.exe"
    ; The node finishes its duty in progress.
    ${Run} '"$INSTDIR\hearth.exe" stop --yes --temporary --data-dir "${DATA_FOLDER}"'
    ${If} $0 == 0
      StrCpy $1 1
    ${EndIf}
  ${EndIf}
  !insertmacro MoveAway "hearth.exe"
  !insertmacro MoveAway "hearth-app.exe"

  SetOutPath "$INSTDIR"
  File /r "*.*"
  WriteUninstaller "$INSTDIR\uninstall.exe"
  CreateShortcut "$SMPROGRAMS\Hearth.lnk" "$INSTDIR\hearth-app.exe" "" "$INSTDIR\icon.ico"

  ; Links of invitations.
  WriteRegStr HKCU "Software\Classes\hearth" "" "URL:Hearth"
  WriteRegStr HKCU "Software\Classes\hearth" "URL Protocol" ""
  WriteRegStr HKCU "Software\Classes\hearth\shell\open\command" "" '"$INSTDIR\hearth-app.exe" "%1"'
  ; Name and picture of notifications.
  WriteRegStr HKCU "Software\Classes\AppUserModelId\${APP_ID}" "DisplayName" "Hearth"
  WriteRegStr HKCU "Software\Classes\AppUserModelId\${APP_ID}" "IconUri" "$INSTDIR\icon.png"

  ; A crash report has parts of the memory, and with them the key shares.
  WriteRegDWORD HKCU "${NO_CRASH_REPORTS}" "hearth.exe" 1

  WriteRegStr HKCU "${UNINSTALL_KEY}" "DisplayName" "Hearth"
  WriteRegStr HKCU "${UNINSTALL_KEY}" "DisplayVersion" "${VERSION}"
  WriteRegStr HKCU "${UNINSTALL_KEY}" "Publisher" "The Hearth developers"
  WriteRegStr HKCU "${UNINSTALL_KEY}" "DisplayIcon" "$INSTDIR\icon.ico"
  WriteRegStr HKCU "${UNINSTALL_KEY}" "UninstallString" '"$INSTDIR\uninstall.exe"'
  WriteRegStr HKCU "${UNINSTALL_KEY}" "QuietUninstallString" '"$INSTDIR\uninstall.exe" /S'
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" "NoModify" 1
  WriteRegDWORD HKCU "${UNINSTALL_KEY}" "NoRepair" 1

  ; The window needs it. Windows 11 and updated versions of Windows 10 have it.
  ReadRegStr $0 HKLM "SOFTWARE\WOW6432Node\${WEBVIEW_KEY}" "pv"
  ${If} $0 == ""
    ReadRegStr $0 HKCU "Software\${WEBVIEW_KEY}" "pv"
  ${EndIf}
  ${If} $0 == ""
    ${IfNot} ${Silent}
      MessageBox MB_OK|MB_ICONINFORMATION "The Hearth app needs Microsoft WebView2, which your browser will now download. Install it, then open Hearth."
      ExecShell "open" "https://go.microsoft.com/fwlink/p/?LinkId=2124703"
    ${EndIf}
  ${EndIf}

  ; The always-on task starts at boot only. Without it, the app starts the node.
  ${Run} 'schtasks.exe /Run /TN "Hearth node"'
  ${If} $1 == 1
    Exec '"$INSTDIR\hearth-app.exe" --hidden'
  ${EndIf}
SectionEnd

Section "Uninstall"
  ; $2: command for the Ethereum clients that Hearth runs. Their data stays unless the owner says yes.
  StrCpy $2 "stop"
  ${If} ${FileExists} "${CLIENTS}"
    MessageBox MB_YESNO|MB_ICONQUESTION|MB_DEFBUTTON2 "Also delete the Ethereum clients that Hearth runs, along with their data?$\n$\n\
      The data can take up a terabyte, and syncing again takes hours or days. Your key shares are kept either way." /SD IDNO IDNO +2
    StrCpy $2 "remove"
  ${EndIf}
  ; These two succeed only for an administrator. For other users, the script asks for one.
  ${Run} 'schtasks.exe /Delete /F /TN "Hearth node"'
  ${Run} 'netsh.exe advfirewall firewall delete rule name="Hearth node"'
  !insertmacro FindAlwaysOn
  ${If} $0 == 0
  ${AndIfNot} ${Silent}
    ${Run} 'powershell.exe -NoProfile -ExecutionPolicy Bypass -File "$INSTDIR\always-on.ps1" remove'
    !insertmacro FindAlwaysOn
  ${EndIf}
  ${If} $0 == 0
    MessageBox MB_OK|MB_ICONINFORMATION "The scheduled task or firewall rules named $\"Hearth node$\" are still on this computer.$\n$\n\
      An administrator can delete them in Task Scheduler and in Windows Defender Firewall." /SD IDOK
  ${EndIf}
  ${Run} 'taskkill.exe /F /IM hearth-app.exe'
  ; The clients outlive the node, and their supervisor holds hearth.exe.
  ${If} ${FileExists} "${CLIENTS}"
    SetDetailsView show
    clients:
    nsExec::ExecToLog '"$INSTDIR\hearth.exe" clients $2 --yes --data-dir "${DATA_FOLDER}"'
    Pop $0
    ${If} $0 != 0
      MessageBox MB_YESNO|MB_ICONEXCLAMATION "Hearth could not $2 its Ethereum clients. See the details for the reason.$\n$\n\
        Try again? If you choose No, Hearth will be removed and the clients' data will be kept." /SD IDNO IDYES clients
    ${EndIf}
  ${EndIf}
  ; A node that has just started does not respond yet, and one that is still ending holds its file.
  StrCpy $1 0
  ${DoWhile} ${FileExists} "$INSTDIR\hearth.exe"
    ${Run} '"$INSTDIR\hearth.exe" stop --yes --data-dir "${DATA_FOLDER}"'
    Delete "$INSTDIR\hearth.exe"
    IntOp $1 $1 + 1
    ${If} $1 > 120
      ${ExitDo}
    ${EndIf}
    Sleep 500
  ${Loop}
  Delete "$INSTDIR\hearth*.exe"
  Delete "$INSTDIR\hearth*.old"
  Delete "$INSTDIR\*.dll"
  Delete "$INSTDIR\always-on.ps1"
  Delete "$INSTDIR\icon.*"
  Delete "$INSTDIR\LICENSE-*"
  Delete "$INSTDIR\THIRD-PARTY-NOTICES.txt"
  Delete "$INSTDIR\CHANGELOG.md"
  !insertmacro RemovePages "manual\docs\adr"
  !insertmacro RemovePages "manual\docs\internals"
  !insertmacro RemovePages "manual\docs\protocol"
  !insertmacro RemovePages "manual\docs\screens"
  !insertmacro RemovePages "manual\docs"
  !insertmacro RemovePages "manual"
  Delete "$INSTDIR\uninstall.exe"
  ; Only if it is empty. Earlier versions kept the key of the sealed files here.
  SetOutPath "$TEMP"
  RMDir "$INSTDIR"
  Delete "$SMPROGRAMS\Hearth.lnk"
  DeleteRegKey HKCU "Software\Classes\hearth"
  DeleteRegKey HKCU "Software\Classes\AppUserModelId\${APP_ID}"
  DeleteRegValue HKCU "${RUN_KEY}" "Hearth"
  DeleteRegValue HKCU "${NO_CRASH_REPORTS}" "hearth.exe"
  DeleteRegKey HKCU "${UNINSTALL_KEY}"
  ; An earlier version that ran as administrator wrote its startup entry for all users. Only an administrator can delete it.
  SetRegView 64
  ReadRegStr $0 HKLM "${RUN_KEY}" "Hearth"
  ${If} $0 == '"$INSTDIR\hearth-app.exe" --hidden'
    DeleteRegValue HKLM "${RUN_KEY}" "Hearth"
  ${EndIf}
SectionEnd
