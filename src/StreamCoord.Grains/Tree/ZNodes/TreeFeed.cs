using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Coordination.Tree;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Maintains this silo's committed tree. Loads the newest checkpoint, then applies committed transactions in log order, advancing the
/// applied zxid. One per silo.
/// </summary>
/// <remarks>
/// Owns the tree. The wait methods are thread-safe. Invariants: applied zxid &lt;= newest committed zxid, and each batch is applied
/// atomically. A corrupt log stops the feed permanently and fails all waits, rather than serve an incomplete tree.
/// </remarks>
internal sealed partial class TreeFeed(
    TreeLog log,
    TreeCheckpoints checkpoints,
    TreeMetrics metrics,
    ServiceZNodeGuard guard,
    TimeProvider time,
    ILogger<TreeFeed> logger
) : IHostedService, IDisposable
{
    private const int ReadBytesMax = 1024 * 1024;
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(500);

    private readonly ProgressWaiter _applied = new();
    private readonly ProgressWaiter _offsets = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task _running = Task.CompletedTask;

    // Whether Tree.Applied is the zxid of the last batch. A compacted batch has lost its own.
    private bool _isZxidKnown;

    /// <summary>The committed tree; an empty one until <see cref="Loaded"/>.</summary>
    public ZNodeTree Tree { get; private set; } = new();

    /// <summary>Completes when the tree has applied everything that the log held at startup.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>The last transaction in the log at startup.</summary>
    public Zxid LoadedZxid { get; private set; }

    /// <summary>True if committed transactions may have been lost between the applied ones and a new epoch.</summary>
    public bool HasLostHistoryBefore(LeaderEpoch epoch) => log.HasLostHistory(Tree.Applied.Epoch, epoch);

    /// <summary>Completes when a transaction is applied.</summary>
    public Task WaitAppliedAsync(Zxid zxid) => Tree.Applied >= zxid ? Task.CompletedTask : _applied.WaitAsync(zxid.Value);

    /// <summary>Completes when everything below an offset is applied.</summary>
    public Task WaitOffsetAsync(Offset offset) => _offsets.WaitAsync(offset.Value);

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        // A slow client may have used up the host's time. The log has everything, so the last checkpoint can be left unfinished.
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Dispose() => _stopping.Dispose();

    private async Task RunAsync()
    {
        // Stop when replication stops. Otherwise callers waiting for a write to be applied would hang until the process exits.
        using CancellationTokenRegistration left = log.Left.UnsafeRegister(_ => _stopping.Cancel(), null);
        try
        {
            await LoadAsync();
            _loaded.TrySetResult();
            while (true)
            {
                await log.WaitForRecordsAsync(Tree.NextOffset, _stopping.Token);
                await TryApplyNextAsync();
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            End(new OperationCanceledException("The silo is stopping."));
            await checkpoints.CompleteAsync();
        }
#pragma warning disable CA1031 // Any failure must reach all waiters.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            LogFailed(logger, exception, exception.Message);
            End(exception);
        }
    }

    private void End(Exception reason)
    {
        _loaded.TrySetException(reason);
        _applied.Fail(reason);
        _offsets.Fail(reason);
    }

    private async Task LoadAsync()
    {
        await log.RecoverAsync(_stopping.Token);
        ZNodeTree loaded = await checkpoints.LoadAsync(log.StartOffset, log.EndOffset);
        loaded.Guard = guard;
        Tree = loaded;
        Offset checkpoint = Tree.NextOffset;
        Offset end = log.EndOffset;
        while (Tree.NextOffset < end)
        {
            await TryApplyNextAsync();
        }
        lock (Tree.Gate)
        {
            Tree.CompleteLoad();
        }
        LoadedZxid = Tree.Applied;
        Announce();
        metrics.Observe(Tree, () => log.EndOffset);
        LogLoaded(logger, Tree.NodeCount, Tree.Applied, checkpoint, Tree.NextOffset);
    }

    private async Task TryApplyNextAsync()
    {
        try
        {
            await ApplyNextAsync();
        }
        catch (CoordinationUnavailableException unavailable)
        {
            LogUnavailable(logger, unavailable.Message);
            await Task.Delay(RetryPause, time, _stopping.Token);
        }
    }

    private async Task ApplyNextAsync()
    {
        using RecordData data = await log.ReadAsync(Tree.NextOffset, ReadBytesMax);
        if (_isZxidKnown && log.HasReplaced(Tree.Applied, Tree.NextOffset))
        {
            throw new TreeLogDamagedException(
                $"An unclean election has given up the transaction {Tree.Applied}, which this silo has applied. Restart the silo."
            );
        }
        Apply(data.Bytes.Span);
        checkpoints.Applied(data.Bytes.Length);
        Announce();
    }

    private void Announce()
    {
        _offsets.Reach(Tree.NextOffset.Value);
        _applied.Reach(Tree.Applied.Value);
    }

    private void Apply(ReadOnlySpan<byte> bytes)
    {
        var batches = new BatchSequence(bytes);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch);
            lock (Tree.Gate)
            {
                while (records.MoveNext(out RecordView record))
                {
                    Tree.Apply(record.Key.Span, record.Value.Span, record.Value.IsNull, record.Offset);
                }
                Zxid before = Tree.Applied;
                Tree.CompleteBatch(header.NextOffset);
                _isZxidKnown = Tree.Applied > before;
            }
        }
    }

    [LoggerMessage(
        2401,
        LogLevel.Information,
        "The znode tree is loaded: {NodeCount} znodes at zxid {Zxid}, from a checkpoint at offset {Checkpoint} and the log up to {End}."
    )]
    private static partial void LogLoaded(ILogger logger, int nodeCount, Zxid zxid, Offset checkpoint, Offset end);

    [LoggerMessage(2403, LogLevel.Warning, "Failed to read the znode log; retrying: {Reason}")]
    private static partial void LogUnavailable(ILogger logger, string reason);

    [LoggerMessage(2402, LogLevel.Critical, "This silo stopped serving the znode tree: {Reason}")]
    private static partial void LogFailed(ILogger logger, Exception exception, string reason);
}
