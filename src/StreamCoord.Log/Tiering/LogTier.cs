namespace StreamCoord.Log.Tiering;

/// <summary>
/// Which of a log's records are in the tier, and the way to them. The leader's <see cref="TierWriter"/> puts them there. Thread-safe.
/// </summary>
public sealed class LogTier
{
    private readonly LogSettings _settings;
    private readonly LogPositions _positions;

    // Null if the silo has no tier, and for an internal topic.
    private readonly Lazy<RemoteLog>? _remote;

    // The value of TieredEnd. Volatile.
    private long _tieredEnd;

    internal LogTier(LogSettings settings, LogPositions positions, Lazy<RemoteLog>? remote) =>
        (_settings, _positions, _remote) = (settings, positions, remote);

    /// <summary>The tier has the records below this offset, so this disk need not keep them. Zero until the leader knows it.</summary>
    public Offset TieredEnd
    {
        get => new(Volatile.Read(ref _tieredEnd));
        set
        {
            if (value != TieredEnd)
            {
                Volatile.Write(ref _tieredEnd, value.Value);
                _settings.Owner?.OnChanged();
            }
        }
    }

    /// <summary>Set by the leader's <see cref="TierWriter"/>. Any thread.</summary>
    internal ReadBack? ReadBack
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    internal bool Exists => _remote is not null;

    internal bool IsTiered => Exists && _settings.Config.IsTiered;

    internal bool MayBeTiered => Exists && (_settings.AwaitsConfig || _settings.Config.IsTiered);

    internal RemoteLog Remote =>
        _remote?.Value ?? throw new TierException("The records are in the cluster's tier, but this silo was started without --tier.");

    /// <summary>Starts the download that a read of an offset needs, and returns it. Null if the read would not wait for the tier.</summary>
    public Task? TryDownload(Offset from) =>
        Exists && IsRemote(from) && Remote.DownloadAsync(from) is { IsCompleted: false } running ? running : null;

    internal bool IsRemote(Offset offset) => offset < _positions.Start && offset >= _positions.ReadableStart;
}
