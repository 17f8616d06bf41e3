using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Shares;
using StreamCoord.Groups;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;

namespace StreamCoord.Simulator.Features;

/// <summary>
/// Workers take the topic's records as jobs, and finish, release or forget them. Only committed jobs may be delivered, none after its end
/// was confirmed, and every job must end.
/// </summary>
internal sealed class QueueFeature(Cluster cluster, TopicClients clients) : Feature
{
    private const string GroupId = "workers";
    private const int CallTimeoutMs = 5_000;
    private const int DrainMsMax = 90_000;

    private static readonly ShareSettings Settings = new ShareConfigs(new ShareOptions()).Read(
        new Dictionary<string, string> { [ShareConfigs.DeadLetterTopic] = "" }
    ) with
    {
        LockDurationMs = 2_000,
        DeliveryLimit = 100,
    };

    private readonly World _world = cluster.World;

    // The coordinator's rules, on a machine that never fails.
    private readonly ShareGroup _group = new(GroupId);

    // The jobs that a worker has finished, and since when it has had the confirmation.
    private readonly Dictionary<(PartitionCheck, long), double> _finished = [];

    public override IEnumerable<(string Name, int Count)> Activity => [("finished jobs", _finished.Count)];

    public override void Start()
    {
        cluster.AddServices += (silo, services) => services.AddSingleton(_ => CreateServices(silo));
        _world.Every(150, () => _world.Spawn(() => WorkAsync(_world.Pick(cluster.Topic), $"worker {_world.Random.Next(3)}")));
    }

    public override async Task CheckAsync()
    {
        foreach (PartitionCheck partition in cluster.Topic)
        {
            long next = partition.DeletedTo.Value;
            for (int waitedMs = 0; next < partition.CommittedEnd.Value && waitedMs < DrainMsMax; )
            {
                await (_finished.ContainsKey((partition, next)) ? Task.CompletedTask : _world.DelayAsync(100));
                (next, waitedMs) = _finished.ContainsKey((partition, next)) ? (next + 1, waitedMs) : (next, waitedMs + 100);
            }
            partition.Require(next >= partition.CommittedEnd.Value, $"No worker gets the job at offset {next}.");
            // The totals are stored with the pages, so they are exact after any failure.
            foreach ((_, ShareHead head) in _group.Heads.Where(each => each.Partition.Partition == partition.Partition))
            {
                long counted = head.Completed + head.Dropped + head.Deleted + head.Unfinished;
                partition.Require(counted == head.End, $"{head.End} jobs were read, but {counted} are accounted for.");
            }
        }
    }

    private async Task WorkAsync(PartitionCheck partition, string worker)
    {
        if (cluster.Serving.Where(silo => silo.FindConfigured(partition) is { IsLeading: true }).ToArray() is not [_, ..] leaders)
        {
            return;
        }
        (SimulatedSilo leader, double askedMs) = (_world.Pick(leaders), _world.NowMs);
        if (
            await TryCallAsync(leader, partition, grain =>
                grain.Take(new TakeRequest(worker, RecordsMax: 50, BytesMax: 4_000, WaitMs: 0) { StartsAtEarliest = true })
            )
            is not { Error: ErrorCode.None } taken
        )
        {
            return;
        }
        taken.Data.Dispose();
        (PartitionCheck, long Offset)[] jobs =
        [
            .. taken.Acquired.SelectMany(range =>
                Enumerable.Range(0, (int)(range.Last - range.First + 1)).Select(index => (partition, range.First + index))
            ),
        ];
        foreach ((PartitionCheck, long Offset) job in jobs)
        {
            partition.Require(job.Offset < partition.CommittedEnd.Value, $"The job at offset {job.Offset} is delivered before its commit.");
            partition.Require(
                !(_finished.GetValueOrDefault(job, double.MaxValue) < askedMs),
                $"The finished job at offset {job.Offset} is delivered again."
            );
        }
        await _world.DelayAsync(_world.Between(0, clients.AreVarying && _world.Chance(10) ? 4_000 : 50));
        if (jobs.Length == 0 || (clients.AreVarying && _world.Chance(10)))
        {
            return;
        }
        AcknowledgeType type = _world.Chance(85) ? AcknowledgeType.Accept : AcknowledgeType.Release;
        Array.ForEach(type == AcknowledgeType.Accept ? jobs : [], job => _finished.TryAdd(job, double.MaxValue));
        Acknowledgement[] answers = [.. taken.Acquired.Select(range => new Acknowledgement(range.First, range.Last, type))];
        if (
            await TryCallAsync(leader, partition, grain => grain.Acknowledge(worker, answers)) is { Error: ErrorCode.None }
            && type == AcknowledgeType.Accept
        )
        {
            Array.ForEach(jobs, job => _finished[job] = Math.Min(_finished[job], _world.NowMs));
        }
    }

    private async Task<T?> TryCallAsync<T>(SimulatedSilo silo, PartitionCheck partition, Func<ISharePartitionGrain, Task<T>> call)
        where T : class
    {
        string key = ShareRoutes.KeyOf(silo.Replica.Node, GroupId, new(FixedTopic.Name, partition.TopicId, partition.Partition));
        try
        {
            return await cluster.Network.CallAsync(cluster.Outside, silo.Process, CallTimeoutMs, () =>
                call(silo.Get<IGrainFactory>().GetGrain<ISharePartitionGrain>(key))
            );
        }
        catch (Exception failure) when (SimulatedSilo.IsOutage(failure))
        {
            return null;
        }
    }

    // These settings write no dead letters.
    private ShareServices CreateServices(SimulatedSilo silo) =>
        new(
            new Store(this, silo),
            DeadLetters: null!,
            Acls: null!,
            silo.Replicas,
            new ShareMetrics(silo.Process),
            silo.Get<IGrainFactory>(),
            silo.Process,
            silo.Get<Attempts>(),
            silo.Get<ILogger<ShareServices>>()
        );

    private async Task<T> CallCoordinatorAsync<T>(SimulatedSilo silo, Func<ShareGroup, T> call, T unavailable)
    {
        try
        {
            return await cluster.Network.CallAsync(silo.Process, cluster.Outside, CallTimeoutMs, () => Task.FromResult(call(_group)));
        }
        catch (TimeoutException)
        {
            return unavailable;
        }
    }

    private sealed class Store(QueueFeature queue, SimulatedSilo silo) : IShareStore
    {
        public bool IsSuspended(string groupId) => false;

        public ShareSettings SettingsOf(string groupId) => Settings;

        public Task<GroupReply> AddCompletionAsync(
            string groupId,
            SharePartitionId partition,
            Guid writer,
            long offset,
            JobTransaction transaction
        ) => throw new NotSupportedException("These workers use no transactions.");

        public Task<CompletionList> ListCompletionsAsync(string groupId, SharePartitionId partition, Guid writer) =>
            throw new NotSupportedException("These workers use no transactions.");

        // The state starts at offset 0, so that its totals also count the jobs that were deleted before the first take.
        public Task<OpenedShare> OpenAsync(string groupId, SharePartitionId partition, Guid writer, long? start) =>
            queue.CallCoordinatorAsync(
                silo,
                group => new OpenedShare(
                    ErrorCode.None,
                    null,
                    group.Open(new(partition.TopicId, partition.Partition), writer, start is null ? null : 0, Cluster.PartitionCount)
                ),
                new(ErrorCode.NotCoordinator, "No response.")
            );

        public Task<GroupReply> WriteAsync(string groupId, SharePartitionId partition, Guid writer, long version, ShareSnapshot changes) =>
            queue.CallCoordinatorAsync(
                silo,
                group =>
                    group.TryWrite(new(partition.TopicId, partition.Partition), writer, version, changes)
                        ? GroupReply.Done
                        : new(ErrorCode.InvalidRecordState, "Fenced."),
                new(ErrorCode.NotCoordinator, "No response.")
            );
    }
}
