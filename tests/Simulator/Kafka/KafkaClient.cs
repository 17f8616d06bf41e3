using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Simulator.Kafka;

/// <summary>Finds leaders and coordinators as Kafka's clients do, and keeps using them until one refuses.</summary>
internal sealed class KafkaClient(Cluster cluster, string name)
{
    private readonly Dictionary<int, KafkaLink> _links = [];
    private readonly Dictionary<Route, int> _nodes = [];

    // The machines that have left a request unanswered since they failed for good.
    private readonly HashSet<Machine> _silent = [];

    public Cluster Cluster => cluster;

    public World World => cluster.World;

    /// <summary>How many attempts have failed. Any of them may have taken effect, or may do so later.</summary>
    public int FailureCount { get; private set; }

    /// <summary>The last attempt and its result, for a failure's message.</summary>
    public string LastAttempt { get; set; } = "nothing";

    /// <summary>The chance that a request which has succeeded arrives once more, up to seconds later.</summary>
    public double RepeatPercent { get; set; }

    /// <summary>A silo that has not heard of a new topic yet says that it is unknown, so clients retry that too.</summary>
    public static bool IsRetriable(ErrorCode error) => error.IsRetriable() || error == ErrorCode.UnknownTopicOrPartition;

    public override string ToString() => name;

    /// <summary>Retries until the request succeeds, or fails with one of the expected errors. Any other error fails the schedule.</summary>
    public async Task<(TResponse Response, ErrorCode Error)> AskAsync<TResponse>(
        Route route,
        IKafkaBody request,
        short version,
        Func<TResponse, short> errorOf,
        params ErrorCode[] expected
    )
        where TResponse : class, IKafkaMessage<TResponse>
    {
        while (true)
        {
            TResponse? response = await TryAskAsync<TResponse>(route, request, version);
            ErrorCode error = response is null ? ErrorCode.RequestTimedOut : (ErrorCode)errorOf(response);
            string result = response is null ? "no response" : $"{error}";
            Note($"{request.GetType().Name} to {route} on node {_nodes.GetValueOrDefault(route)}: {result}");
            if (response is not null && (error == ErrorCode.None || expected.Contains(error)))
            {
                RepeatSometimes<TResponse>(route, request, version);
                return (response, error);
            }
            Require(IsRetriable(error), $"No client expects this of {LastAttempt}.");
            await BackOffAsync(route);
        }
    }

    public async Task<TResponse?> TryAskAsync<TResponse>(Route route, IKafkaBody request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        if (await TryConnectAsync(route) is not { } link)
        {
            return null;
        }
        TResponse? response = await link.AskAsync<TResponse>(request, version);
        if (response is null)
        {
            NoteSilent(link.Machine);
        }
        return response;
    }

    /// <summary>Picks any machine, but a lost one only until it stays silent. A run of timeouts would look like an outage.</summary>
    public Machine PickMachine() =>
        World.Pick([
            .. cluster.Machines.Where(machine => !machine.IsAway || !_silent.Contains(machine)).DefaultIfEmpty(cluster.Machines[0]),
        ]);

    public void NoteSilent(Machine machine) => _ = machine.IsAway && _silent.Add(machine);

    public async Task<KafkaLink?> TryConnectAsync(Route route)
    {
        int node = _nodes[route] = route is not Route.Any && _nodes.TryGetValue(route, out int known) ? known : await FindAsync(route);
        return _links.GetValueOrDefault(node) is { IsClosed: false } open ? open
            : node > 0 && cluster.MachineOf(new NodeId(node)).Silo is BrokerSilo { IsListening: true } silo
                ? _links[node] = new KafkaLink(silo)
            : null;
    }

    /// <summary>Waits after a failed attempt, and forgets where it went.</summary>
    public Task BackOffAsync(Route route)
    {
        FailureCount++;
        _nodes.Remove(route);
        return World.DelayAsync(World.Between(1, World.Pick(20, 1_000)));
    }

    public void Note(string attempt)
    {
        LastAttempt = attempt;
        World.Note($"{name}: {attempt}");
    }

    public void Require(bool condition, string failure)
    {
        if (!condition)
        {
            World.Fail($"{name}: {failure}");
        }
    }

    private void RepeatSometimes<TResponse>(Route route, IKafkaBody request, short version)
        where TResponse : class, IKafkaMessage<TResponse>
    {
        if (World.Chance(RepeatPercent))
        {
            World.Spawn(async () =>
            {
                await World.DelayAsync(World.Between(0, World.Pick(100, 3_000)));
                World.Note($"{name}: an earlier {request.GetType().Name} arrives again");
                await new KafkaClient(cluster, name).TryAskAsync<TResponse>(route, request, version);
            });
        }
    }

    // Returns -1 if the silo that was asked does not know.
    private async Task<int> FindAsync(Route route)
    {
        switch (route)
        {
            case Route.Leader(var topic, var partition):
                var metadata = await TryAskAsync<MetadataResponse>(Route.AnyBroker, Requests.Describe(topic), 12);
                return metadata?.Topics[0].Partitions.FirstOrDefault(each => each.PartitionIndex == partition)?.LeaderId ?? -1;
            case Route.Coordinator(var key, var type):
                var request = new FindCoordinatorRequest { Key = key, KeyType = type };
                return (await TryAskAsync<FindCoordinatorResponse>(Route.AnyBroker, request, 3))?.NodeId ?? -1;
            default:
                return (route as Route.Broker)?.Node ?? PickMachine().Number;
        }
    }
}
