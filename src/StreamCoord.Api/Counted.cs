namespace StreamCoord.Api;

/// <summary>Writes a number with its noun in the singular or plural.</summary>
public static class Counted
{
    /// <summary>The plural adds an s unless it is given.</summary>
    public static string Of(long? count, string one, string? many = null) => $"{count} {(count == 1 ? one : many ?? $"{one}s")}";
}
