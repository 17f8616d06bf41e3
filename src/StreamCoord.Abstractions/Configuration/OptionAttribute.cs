namespace StreamCoord.Configuration;

/// <summary>
/// Declares a silo option: a number, a flag, an enum or a text. The property's initial value is the default, and the first sentence of its
/// summary appears on the configuration page.
/// </summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class OptionAttribute(string key, long min = 0, long max = long.MaxValue) : Attribute
{
    /// <summary>The key, relative to <c>StreamCoord</c>.</summary>
    public string Key => key;

    public long Min => min;

    /// <summary>The property's type limits the number too.</summary>
    public long Max => max;

    /// <summary>Another option of the class, whose value replaces <see cref="Max"/> and caps the default.</summary>
    public string? MaxFrom { get; init; }

    /// <summary>Allows 0 below the range, and names its meaning.</summary>
    public string? Zero { get; init; }

    /// <summary>Allows -1 below the range, and names its meaning.</summary>
    public string? MinusOne { get; init; }

    /// <summary>Describes the valid values of a text.</summary>
    public string Accepts { get; init; } = "text";
}
