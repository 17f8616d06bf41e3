namespace StreamCoord.Configuration;

/// <summary>Units for the ranges of options.</summary>
internal static class Sizes
{
    public const long KiB = 1024;
    public const long MiB = 1024 * KiB;
    public const long GiB = 1024 * MiB;
}
