using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="IZNodeMirror"/>
/// <remarks>The copier runs on the thread pool. All that starts or stops it takes turns, and never waits for the source in one.</remarks>
internal sealed class ZNodeMirror(
    string name,
    ZNodeCopier copier,
    ZNodePromotion promotion,
    TreeMirrors trees,
    TimeProvider time,
    TreePosition? promotedAt
) : IZNodeMirror
{
    private static readonly TimeSpan PollDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly Turns _turns = new();
    private (CancellationTokenSource Stop, Task Run)? _copying;
    private TreePosition? _promotedAt = promotedAt;
    private bool _isDisposed;

    public MirroredZNodeStatus Status
    {
        get
        {
            ZNodeProgress progress = copier.Progress;
            TreePosition position = _promotedAt ?? progress.Position;
            string[] saved = position.SavedAt is { } place ? [$"The znodes that the mirror replaced are saved under {place}."] : [];
            return _promotedAt is null
                ? new(
                    progress.Obstacle is null ? MirrorStep.Copying : MirrorStep.Stopped,
                    position.Zxid,
                    progress.Lag,
                    progress.Obstacle ?? progress.Problem,
                    saved
                )
                : new(MirrorStep.Promoted, position.Zxid, null, null, [.. saved, DescribeEnd(position)]);
        }
    }

    public void Follow(KafkaCluster? source) => _turns.RunAsync(() => source is null ? StopAsync() : StartAsync(source)).Ignore();

    public async Task<long> SyncAsync(KafkaCluster source, CancellationToken stop)
    {
        Offset end = await ReadEndAsync(source, stop);
        for (; ; await Task.Delay(PollDelay, time, stop))
        {
            ZNodeProgress progress = copier.Progress;
            MirrorException.ThrowIfFailed(progress.Obstacle is null ? ErrorCode.None : ErrorCode.PolicyViolation, progress.Obstacle);
            if (progress.CopiedEnd >= end)
            {
                return progress.ChangedAt;
            }
        }
    }

    public Task PromoteAsync() =>
        WhileStoppedAsync(async () =>
        {
            TreePosition known = await trees.FindAsync(name) ?? copier.Progress.Position;
            await promotion.SaveAsync(known);
            TreePosition last = await trees.ReleaseAsync(name) ?? known;
            await promotion.SaveAsync(last);
            _promotedAt = last;
        });

    public Task RequireReadableAsync(KafkaCluster source, CancellationToken stop) => ReadEndAsync(source, stop);

    public async Task ResyncAsync(KafkaCluster source, CancellationToken stop)
    {
        await WhileStoppedAsync(copier.RemoveObstacleAsync);
        Follow(source);
        await SyncAsync(source, stop);
    }

    public Task ForgetAsync() =>
        WhileStoppedAsync(async () =>
        {
            if (await trees.FindAsync(name) is { HighestZxid: > 0 })
            {
                throw new MirrorException(
                    ErrorCode.PolicyViolation,
                    $"Mirror '{name}' still has read-only znodes. Promote it or fail over."
                );
            }
            await promotion.DeleteAsync();
            await trees.ReleaseAsync(name);
        });

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        await _turns.RunAsync(StopAsync);
    }

    private static string DescribeEnd(TreePosition position) =>
        position.IsExact
            ? $"The znodes were copied up to the source's zxid {new Zxid(position.Zxid)}. Ephemerals and later changes stay there."
            : "The znodes became writable before their copy was complete. Some may be missing or out of date.";

    private async Task<Offset> ReadEndAsync(KafkaCluster source, CancellationToken stop)
    {
        for (; ; await Task.Delay(RetryDelay, time, stop))
        {
            try
            {
                return await (await RemoteTreeLog.OpenAsync(source, stop)).ReadEndAsync(stop);
            }
            catch (KafkaClientException failure) when (failure.Error != ErrorCode.TopicAuthorizationFailed)
            {
                // The copier meets the same failure, and reports it.
            }
        }
    }

    private Task WhileStoppedAsync(Func<Task> change) =>
        _turns.RunAsync(async () =>
        {
            await StopAsync();
            try
            {
                await change();
            }
            catch (CopyRefusedException refusal)
            {
                bool isTransient = refusal.Error is ZNodeError.ConnectionLoss or ZNodeError.RequestTimeout or ZNodeError.SessionMoved;
                throw new MirrorException(isTransient ? ErrorCode.RequestTimedOut : ErrorCode.PolicyViolation, refusal.Message);
            }
        });

    private Task StartAsync(KafkaCluster source)
    {
        if (_copying is null && _promotedAt is null && !_isDisposed)
        {
            var stop = new CancellationTokenSource();
            _copying = (stop, Task.Run(() => copier.RunAsync(source, stop.Token)));
        }
        return Task.CompletedTask;
    }

    private async Task StopAsync()
    {
        if (_copying is var (stop, run))
        {
            await stop.CancelAsync();
            await run;
            stop.Dispose();
            _copying = null;
        }
    }
}
