namespace StreamCoord.Log.Keys;

/// <summary>The offsets that a search has left, from <paramref name="From"/> up to <paramref name="To"/>, and its direction.</summary>
internal readonly record struct OffsetSpan(long From, long To, bool IsNewestFirst)
{
    public bool IsEmpty => From >= To;

    /// <summary>The offset that the search looks at next.</summary>
    public long First => IsNewestFirst ? To - 1 : From;

    public bool Contains(long offset) => From <= offset && offset < To;

    /// <summary>What is left once the search has passed the offsets from <paramref name="from"/> up to <paramref name="to"/>.</summary>
    public OffsetSpan Past(long from, long to) =>
        IsNewestFirst ? this with { To = Math.Min(To, from) } : this with { From = Math.Max(From, to) };

    public OffsetSpan Within(long from, long to) => this with { From = Math.Max(From, from), To = Math.Min(To, to) };
}
