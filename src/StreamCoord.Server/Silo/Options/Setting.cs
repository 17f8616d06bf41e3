namespace StreamCoord.Silo.Options;

/// <summary>A configuration key that <see cref="SettingsReader"/> has read.</summary>
/// <param name="Key">The key, relative to <c>StreamCoord</c>.</param>
/// <param name="Default">The default value.</param>
/// <param name="Accepted">A description of the valid values.</param>
internal sealed record Setting(string Key, string Default, string Accepted);
