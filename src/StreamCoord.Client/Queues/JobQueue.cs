using System.Runtime.CompilerServices;
using StreamCoord.Client.Calls;
using StreamCoord.Client.Queues;
using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Client;

/// <summary>
/// A topic as a work queue: each record goes to one worker of a share group, which answers it on its own. Safe for concurrent use.
/// </summary>
public sealed class JobQueue
{
    private readonly string _topic;
    private readonly GrainCalls _calls;

    internal JobQueue(string topic, GrainCalls calls) => (_topic, _calls) = (topic, calls);

    /// <summary>
    /// Creates a share group that loses no job: it has a backoff, dead letters and <c>read_committed</c>, and retention waits for it. The
    /// topic is created if it is missing. Returns false and changes nothing if the group exists.
    /// </summary>
    /// <param name="group">The name of the queue.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait. The call can be repeated.</param>
    /// <exception cref="StreamCoordException">A setting is invalid, a permission is missing, or it is a consumer group.</exception>
    public async Task<bool> CreateAsync(string group, QueueOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new();
        var queue = new QueueDefinition(group, _topic)
        {
            Partitions = options.Partitions,
            ReplicationFactor = options.ReplicationFactor,
            Configs = options.Configs.AsReadOnly(),
        };
        using var returned = new CancellationTokenSource();
        Task<GroupReply> creation = _calls.AskAsync(
            grains => QueueSetup.CreateAsync(grains, queue, _calls.Time, returned.Token),
            found => found.Error,
            cancellationToken
        );
        await ((Task)creation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await returned.CancelAsync().ConfigureAwait(false);
        GroupReply reply = await creation.ConfigureAwait(false);
        GrainCalls.Require(reply.Error == ErrorCode.DuplicateResource ? ErrorCode.None : reply.Error, reply.Message);
        return reply.Error == ErrorCode.None;
    }

    /// <summary>
    /// Takes jobs without end, also across outages, and renews their locks. Jobs that are unanswered when the loop ends are released.
    /// </summary>
    /// <param name="group">The share group. A new one starts at the earliest record, unless it is configured otherwise.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Ends the loop.</param>
    /// <exception cref="StreamCoordException">The topic is missing, a permission is missing, or the group is of another type.</exception>
    public async IAsyncEnumerable<QueueJob> ConsumeAsync(
        string group,
        JobOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        options ??= new JobOptions();
        StreamCoordClient.Require(options.Check(), typeof(JobOptions));
        var worker = Join(group, options);
        await using (worker.ConfigureAwait(false))
        {
            while (true)
            {
                yield return await worker.NextAsync(options.Prefetch, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Returns how far a group is in each partition; nothing if it has not read this topic.</summary>
    /// <exception cref="StreamCoordException">There is no such share group.</exception>
    public async Task<IReadOnlyList<ShareProgress>> DescribeAsync(string group, CancellationToken cancellationToken = default)
    {
        ShareProgressReply reply = await _calls
            .AskAsync(grains => grains.GetGrain<IShareGroupGrain>(group).DescribeProgress(), found => found.Error, cancellationToken)
            .ConfigureAwait(false);
        GrainCalls.Require(reply.Error, reply.Message);
        return [.. reply.Partitions.Where(each => each.Partition.Topic == _topic)];
    }

    /// <summary>Lists, puts back and purges the jobs that a group has given up on.</summary>
    public DeadLetters DeadLettersOf(string group)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(group);
        return new(_topic, group, _calls);
    }

    internal QueueWorker Join(string group, JobOptions options) => new(_topic, group, options, _calls);
}
