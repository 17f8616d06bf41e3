namespace StreamCoord.Processing;

/// <summary>A key in one of its windows.</summary>
/// <param name="Key">The key.</param>
/// <param name="StartMs">The inclusive start, in milliseconds since 1970.</param>
/// <param name="EndMs">The exclusive end of a time window, or the last timestamp of a session, in milliseconds since 1970.</param>
public readonly record struct Windowed<TKey>(TKey Key, long StartMs, long EndMs);
