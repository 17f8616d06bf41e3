using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Coordinators;

/// <summary>
/// One partition of a coordinator topic on this silo. Starts a term on demand; concurrent callers share one load. Thread-safe.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="load">Builds the term for the granted epoch by reading the log up to an offset.</param>
/// <param name="findTerm">Returns this silo's leadership of the partition, or null.</param>
/// <param name="grains">Used to call the partition's leader.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">Logs the start of each term.</param>
internal sealed partial class CoordinatorPartition<TTerm>(
    TopicPartition partition,
    Func<CoordinatorLog, Offset, Task<TTerm>> load,
    Func<LeaderTerm?> findTerm,
    IGrainFactory grains,
    TimeProvider time,
    ILogger logger
)
    where TTerm : class, ICoordinatorTerm
{
    // Guards _term (the latest term, which may have ended), _loading (the load in progress, if any) and _isStopped.
    private readonly Lock _lock = new();
    private TTerm? _term;
    private Task<TTerm>? _loading;
    private bool _isStopped;

    /// <summary>The topic and partition.</summary>
    public TopicPartition Partition => partition;

    /// <summary>The current term, if it is loaded.</summary>
    public TTerm? Loaded
    {
        get
        {
            lock (_lock)
            {
                return _term is { HasEnded: false } ? _term : default;
            }
        }
    }

    /// <summary>Returns the current term once it has loaded.</summary>
    /// <exception cref="CoordinatorUnavailableException">No term is active and none can be started.</exception>
    public Task<TTerm> GetTermAsync()
    {
        lock (_lock)
        {
            if (_isStopped)
            {
                return Task.FromException<TTerm>(new CoordinatorUnavailableException(ErrorCode.NotCoordinator, "The silo is stopping."));
            }
            return _term is { HasEnded: false } term ? Task.FromResult(term) : _loading ??= Task.Run(BeginTermAsync);
        }
    }

    /// <summary>Ends the current term and prevents new ones.</summary>
    public void Stop()
    {
        lock (_lock)
        {
            _isStopped = true;
            _term?.Dispose();
        }
    }

    private async Task<TTerm> BeginTermAsync()
    {
        TTerm? begun = null;
        try
        {
            begun = await LoadAsync();
            return begun;
        }
        catch (Exception exception) when (exception is not CoordinatorUnavailableException)
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.CoordinatorNotAvailable,
                $"{partition} cannot be read: {exception.Message}"
            );
        }
        finally
        {
            lock (_lock)
            {
                (_term, _loading) = (begun, null);
                if (_isStopped)
                {
                    begun?.Dispose();
                }
            }
        }
    }

    private async Task<TTerm> LoadAsync()
    {
        IPartitionGrain log = grains.GetGrain<IPartitionGrain>(partition.ToString());
        TermReply granted = await log.BeginTerm();
        if (granted.Error != ErrorCode.None)
        {
            throw new CoordinatorUnavailableException(
                ErrorCode.CoordinatorNotAvailable,
                $"{partition} cannot be written: {granted.Message}"
            );
        }
        if (findTerm() is not { } leader || leader.Epoch != granted.Epoch)
        {
            throw new CoordinatorUnavailableException(ErrorCode.CoordinatorNotAvailable, $"The leader of {partition} is changing.");
        }
        var records = new CoordinatorLog(log, leader, time, logger);
        try
        {
            TTerm term = await load(records, granted.EndOffset);
            LogBegun(logger, granted.Epoch, partition);
            return term;
        }
        catch
        {
            records.Dispose();
            throw;
        }
    }

    [LoggerMessage(2602, LogLevel.Debug, "The coordinator of {Partition} started in leader epoch {Epoch}.")]
    private static partial void LogBegun(ILogger logger, LeaderEpoch epoch, TopicPartition partition);
}
