using StreamCoord.Api;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Counts the records that a search has covered.</summary>
/// <param name="Searched">All of them.</param>
/// <param name="Undecoded">Those that might have matched, but could not be decoded.</param>
internal readonly record struct ScanTally(long Searched, long Undecoded)
{
    public static ScanTally operator +(ScanTally a, ScanTally b) => new(a.Searched + b.Searched, a.Undecoded + b.Undecoded);

    public static ScanTally operator -(ScanTally a, ScanTally b) => new(a.Searched - b.Searched, a.Undecoded - b.Undecoded);

    public IEnumerable<string> Warn(string? example) =>
        Undecoded == 0 ? [] : [$"{Counted.Of(Undecoded, "record")} could not be decoded and might match, such as {example}"];
}
