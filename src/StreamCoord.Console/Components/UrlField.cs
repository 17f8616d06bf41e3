using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.Components;

/// <summary>A field of a <see cref="UrlForm"/>.</summary>
/// <param name="Name">The URL parameter.</param>
/// <param name="Label">The label.</param>
/// <param name="Example">The placeholder.</param>
public sealed record UrlField(string Name, string Label, string? Example = null)
{
    /// <summary>Whether it is typed as a time and stored as a timestamp, so that a link means the same in every time zone.</summary>
    public bool IsTime { get; init; }

    /// <summary>The values to select from, the default first; null for free text.</summary>
    public string[]? Choices { get; init; }

    /// <summary>A CSS class for its width.</summary>
    internal string? Width { get; init; }

    internal static string[] Formats { get; } = ["auto", .. ReadablePreview.Formats];

    internal static UrlField Isolation { get; } =
        new("isolation", "Isolation") { Choices = ["read_committed", TransactionMarks.Isolation] };

    /// <summary>Creates a time field.</summary>
    public static UrlField Time(string name, string label) => new(name, label, "14:05 or 2026-01-31 14:05") { IsTime = true };
}
