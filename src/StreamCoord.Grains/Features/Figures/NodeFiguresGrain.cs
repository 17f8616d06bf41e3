using System.Reflection;
using Orleans.Concurrency;
using StreamCoord.Clocks;
using StreamCoord.Figures;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.Transactions;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Problems;
using StreamCoord.Security;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Figures;

/// <inheritdoc cref="INodeFiguresGrain"/>
[Reentrant, NodePlacement, GrainType("node-figures")]
internal sealed class NodeFiguresGrain(
    NodeRates rates,
    LedLogs logs,
    ILogDirectory directory,
    OffsetsPartitions offsets,
    TransactionPartitions transactions,
    DiskWatch watch,
    IClusterProblems problems,
    UncommittedGroups uncommitted,
    TopicImages topics,
    AuthorizationOptions authorization,
    RecentWriters writers,
    RecentReaders readers,
    TimeProvider time,
    ISiloSecurity? security = null
) : Grain, INodeFiguresGrain
{
    /// <summary>Less than the caller waits, so that a stuck coordinator or disk cannot hide the problems that explain it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1.5);

    private static readonly string Version = typeof(NodeFiguresGrain)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
        .InformationalVersion.Split('+')[0];

    public Task<Dictionary<TopicId, Throughput>> EndStep() => Task.FromResult(rates.EndStep());

    public Task<LogReport> Measure(TopicId[]? topics, LogPosition[] positions) => logs.MeasureAsync(topics, positions);

    public async Task<NodeReport> Describe()
    {
        using var deadline = new CancellationTokenSource(Patience, time);
        Task<(IReadOnlyList<int>, TransactionsTerm?[])> loading = LoadAsync(transactions, deadline.Token);
        Task<VolumeSize?> measuring = MeasureDiskAsync(deadline.Token);
        (IReadOnlyList<int> led, OffsetsTerm?[] groupTerms) = await LoadAsync(offsets, deadline.Token);
        (_, TransactionsTerm?[] transactionTerms) = await loading;
        VolumeSize? disk = await measuring;
        ClockReading now = time.Read();
        TransactionAge[] open =
        [
            .. transactionTerms
                .SelectMany(term => term?.All ?? [])
                .Where(pair => pair.Value.State == TransactionState.Ongoing)
                .Select(pair => new TransactionAge(pair.Key, now.AgeMs(pair.Value.StartedMs))),
        ];
        return new NodeReport(
            new NodeHealth(disk?.UsableBytes, disk?.TotalBytes, open)
            {
                Version = Version,
                Reported = problems.ListOwn(),
                LacksTransactions = transactionTerms.Contains(null),
                Writers = writers.ByTopic(),
                Readers = readers.ByTopic(),
                Security = security?.Describe(),
                SharedOptions = OptionProblems.Describe(authorization),
                Tasks =
                [
                    .. transactionTerms
                        .SelectMany(term => term?.All ?? [])
                        .Select(pair => ProcessorTask.Of(pair.Key, pair.Value.ProducerId))
                        .OfType<ProcessorTask>(),
                ],
            },
            rates.Current,
            [.. groupTerms.SelectMany(term => term?.Groups ?? []).Select(ReportOf)],
            !groupTerms.Contains(null)
        )
        {
            Partitions = led,
            Queues =
            [
                .. from term in groupTerms
                from queue in term?.Shares ?? []
                select new QueueReport(
                    queue.Key,
                    [.. queue.Value.Heads.Select(each => (each.Partition.TopicId, each.Partition.Partition, each.Head))]
                ),
            ],
        };
    }

    private GroupReport ReportOf(StoredGroup group)
    {
        lock (group.Gate)
        {
            int members = group.MemberCount;
            return new GroupReport(group.Listing, members, [.. group.Offsets.All.Select(pair => (pair.Key, pair.Value.Offset))])
            {
                UncommittedMs = uncommitted.MeasureMs(group.GroupId),
                NotReadyMs = group.Listing.State == GroupState.NotReady ? time.Read().SteadyMs - group.ListedAtMs : 0,
                Stuck = group.Handlers.AreUsed ? group.Handlers.List(time.Read().SteadyMs) : null,
                Readings =
                [
                    .. group.Offsets.All.Where(pair => pair.Value.Reading is not null).Select(pair => (pair.Key, pair.Value.Reading!)),
                ],
                Uncommitted =
                    members == 0 ? [] : [.. group.ListAssigned(topics.Current).Except(group.Offsets.All.Select(pair => pair.Key))],
            };
        }
    }

    // Null stands for a coordinator that is unavailable.
    private static async Task<(IReadOnlyList<int> Led, TTerm?[] Terms)> LoadAsync<TTerm>(
        CoordinatorPartitions<TTerm> partitions,
        CancellationToken deadline
    )
        where TTerm : class, ICoordinatorTerm
    {
        try
        {
            (IReadOnlyList<int> led, IReadOnlyList<CoordinatorPartition<TTerm>> used) = await partitions.FindLedAsync().WaitAsync(deadline);
            return (led, await Task.WhenAll(used.Select(TryLoadAsync)));
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return ([], [null]);
        }

        async Task<TTerm?> TryLoadAsync(CoordinatorPartition<TTerm> partition)
        {
            try
            {
                return await partition.GetTermAsync().WaitAsync(deadline);
            }
            catch (Exception failure) when (failure is CoordinatorUnavailableException or OperationCanceledException)
            {
                return null;
            }
        }
    }

    private async Task<VolumeSize?> MeasureDiskAsync(CancellationToken deadline)
    {
        try
        {
            return watch.Stall is null ? await directory.MeasureAsync().WaitAsync(deadline) : null;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
