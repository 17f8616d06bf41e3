namespace StreamCoord.Gateway.Http;

/// <summary>
/// Lets a large live part that keeps changing skip rounds, so that following a busy topic takes little from its producers.
/// </summary>
internal sealed class LivePace
{
    private const int BytesPerRound = 64 * 1024;
    private const int SkippedMax = 2;
    private const int ChangesMin = 3;

    private int _changesInARow;
    private int _roundsToSkip;

    /// <summary>Called once per round.</summary>
    public bool IsDue() => _roundsToSkip-- <= 0;

    public void Record(bool hasChanged, int sizeBytes)
    {
        _changesInARow = hasChanged ? _changesInARow + 1 : 0;
        _roundsToSkip = _changesInARow < ChangesMin ? 0 : Math.Min(sizeBytes / BytesPerRound, SkippedMax);
    }
}
