<?xml version="1.0" encoding="UTF-8"?>
<component type="desktop-application">
  <id>org.hearth.app</id>
  <metadata_license>CC0-1.0</metadata_license>
  <project_license>MIT OR Apache-2.0</project_license>
  <name>Hearth</name>
  <summary>Run Ethereum validators together with other operators</summary>
  <developer id="org.hearth">
    <name>The Hearth developers</name>
  </developer>
  <description>
    <p>With Hearth, several operators run one Ethereum validator together, and no operator has its full key. The validator keeps
      working while some of them are offline.</p>
    <p>The app shows which operators are online, the result of each duty, and problems that need attention. The node keeps running
      when the app is closed.</p>
  </description>
  <launchable type="desktop-id">org.hearth.app.desktop</launchable>
  <provides>
    <binary>hearth</binary>
    <binary>hearth-app</binary>
    <mediatype>x-scheme-handler/hearth</mediatype>
  </provides>
  <categories>
    <category>Network</category>
  </categories>
  <url type="homepage">https://hearth.example.org</url>
  <content_rating type="oars-1.1"/>
</component>
