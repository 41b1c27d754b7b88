@echo off
rem To double-click: installs, builds, and runs three nodes on this machine, as npm start does.
cd /d "%~dp0"
for %%n in (node.exe) do if "%%~$PATH:n"=="" goto missing
node scripts\prepare.mjs --folio && node dist\bin\folio\main.js cluster %*
if errorlevel 1 pause
exit /b

:missing
echo Folio needs Node.js 20.19 or later: install it from https://nodejs.org, then start this again.
pause
exit /b 1
