using System.Reflection;

namespace StreamCoord.Silo.Options;

/// <summary>A configuration key that <see cref="SettingsReader"/> has read.</summary>
/// <param name="Key">The key, relative to <c>StreamCoord</c>.</param>
/// <param name="FindDefault">Returns the default value.</param>
/// <param name="Accepted">A description of the valid values.</param>
internal sealed record Setting(string Key, Func<string> FindDefault, string Accepted)
{
    public string Default => FindDefault();

    /// <summary>The property that declares the option; null if code reads it.</summary>
    public PropertyInfo? Property { get; init; }
}
