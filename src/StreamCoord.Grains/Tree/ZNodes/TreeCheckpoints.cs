using Microsoft.Extensions.Logging;
using StreamCoord.Coordination.Tree;
using StreamCoord.Log;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Periodically writes the tree, without znode data, to a file, so that startup replays only the tail of the log. A checkpoint is an
/// optimization: if it is missing or corrupt, the log alone yields the same tree.
/// </summary>
/// <remarks>
/// Owns the <c>znodes</c> subdirectory of the data directory. Called only by the feed; checkpoints are written in the background. The log
/// may be compacted only below a durable checkpoint.
/// </remarks>
internal sealed partial class TreeCheckpoints(
    LogManager logs,
    CheckpointFiles files,
    TreePreload preload,
    TreeLog log,
    ZNodeOptions options,
    ILogger<TreeCheckpoints> logger
)
{
    // Replaying less than this at startup is faster than writing a checkpoint at shutdown.
    private const long ClosingBytesMin = 1024 * 1024;

    // The background checkpoint. At most one runs at a time.
    private Task _making = Task.CompletedTask;

    // Log bytes applied since the last checkpoint started.
    private long _bytesSince;

    // The size of the last checkpoint written. Set by the maintenance thread.
    private long _newestBytes;

    // The live tree. Set by LoadAsync.
    private ZNodeTree _tree = null!;

    /// <summary>Loads the newest valid checkpoint within the log's offset range, or returns an empty tree.</summary>
    public async Task<ZNodeTree> LoadAsync(Offset logStart, Offset logEnd)
    {
        ZNodeTree? preloaded = await preload.TakeAsync();
        await logs.RunMaintenanceAsync(() => _tree = Find(preloaded, logStart, logEnd));
        if (_tree.NextOffset > Offset.Zero)
        {
            log.SetCompactionLimit(_tree.NextOffset);
        }
        return _tree;
    }

    private ZNodeTree Find(ZNodeTree? preloaded, Offset logStart, Offset logEnd)
    {
        foreach (Offset offset in files.List())
        {
            if (
                offset >= logStart
                && offset <= logEnd
                && (preloaded?.NextOffset == offset ? preloaded : files.TryRead(offset)) is { } tree
                && !log.HasReplaced(tree.Applied, offset)
            )
            {
                return tree;
            }
            LogUnusable(logger, offset);
        }
        return new ZNodeTree();
    }

    /// <summary>
    /// Counts applied log bytes and starts a checkpoint at the threshold. The threshold is at least the size of the last checkpoint, so
    /// that checkpoints of a large tree write no more than its log does.
    /// </summary>
    public void Applied(int bytes)
    {
        _bytesSince += bytes;
        if (_bytesSince >= Math.Max(options.CheckpointBytes, _newestBytes) && _making.IsCompleted)
        {
            _bytesSince = 0;
            _making = MakeAsync();
        }
    }

    /// <summary>Waits for the checkpoint in progress, then writes a final one if startup would have much to replay.</summary>
    public async Task CompleteAsync()
    {
        await _making;
        if (_bytesSince >= ClosingBytesMin)
        {
            await MakeAsync();
        }
    }

    private async Task MakeAsync()
    {
        try
        {
            Offset offset = default;
            await logs.RunMaintenanceAsync(() => (offset, _newestBytes) = files.Write(_tree));
            await log.AllowCompactionAsync(offset);
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            LogFailed(logger, exception, exception.Message);
        }
    }

    [LoggerMessage(
        2441,
        LogLevel.Warning,
        "The checkpoint at offset {Offset} of the znode tree is damaged, given up or outside the log's range; "
            + "using an older checkpoint or the full log."
    )]
    private static partial void LogUnusable(ILogger logger, Offset offset);

    [LoggerMessage(2442, LogLevel.Error, "A checkpoint of the znode tree could not be written; will retry later: {Reason}")]
    private static partial void LogFailed(ILogger logger, Exception exception, string reason);
}
