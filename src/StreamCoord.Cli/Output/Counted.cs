namespace StreamCoord.Cli.Output;

/// <summary>Writes a number with its noun in the singular or plural.</summary>
internal static class Counted
{
    public static string Of(long? count, string one, string? many = null) => $"{count} {(count == 1 ? one : many ?? $"{one}s")}";
}
