using System.Text.Json.Nodes;
using StreamCoord.Conformance.Tests.Kafka.Apache;
using StreamCoord.Conformance.Tests.Kafka.Paired.Comparing;
using StreamCoord.Conformance.Tests.Kafka.Paired.Requests;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka.Paired.Running;

/// <summary>A Kafka broker and a silo with the same settings, which run sequences. Owns both. Thread-safe once started.</summary>
internal sealed class BrokerPair : IAsyncDisposable
{
    private static readonly string[] KafkaSettings =
    [
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users=User:ANONYMOUS",
        "max.incremental.fetch.session.cache.slots=100000",
        "group.streams.initial.rebalance.delay.ms=0",
        "group.consumer.assignment.interval.ms=0",
        "group.share.assignment.interval.ms=0",
        "group.streams.assignment.interval.ms=0",
        "group.consumer.assignor.offload.enable=false",
        "group.share.assignor.offload.enable=false",
        "group.streams.assignor.offload.enable=false",
        "controller.quorum.append.linger.ms=0",
        "broker.session.timeout.ms=120000",
        "connections.max.reauth.ms=0",
    ];

    private static readonly string[] SiloSettings =
    [
        "NodeId=1",
        "Authorization:Enabled=true",
        "Authorization:SuperUsers=User:ANONYMOUS",
        "Kafka:Listeners=PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
        $"Kafka:SaslUsers={KafkaBroker.User}:{KafkaBroker.Password}",
        "Kafka:FetchSessionsMax=100000",
        "Groups:InitialRebalanceDelayMs=0",
        "StreamsGroups:InitialRebalanceDelayMs=0",
        "Groups:OffsetsPartitions=1",
        "Transactions:StatePartitions=1",
    ];

    private readonly KafkaBroker _broker = new() { Settings = KafkaSettings };
    private readonly TemporaryDirectory _directory = new();
    private SiloProcess? _silo;
    private MetadataBarrier? _barrier;
    private string _kafka = "";
    private string _securedSilo = "";
    private int _scopes;
    private int _repeated;

    /// <summary>How many sequences ran again, because Kafka's answer changed with more time or a response was only slow.</summary>
    public int Repeated => _repeated;

    public async Task StartAsync()
    {
        Task<string> kafka = _broker.EnsureStartedAsync();
        _silo = await SiloProcess.StartAsync(_directory.Path, [.. SiloSettings.Select(setting => $"--StreamCoord:{setting}")]);
        _kafka = await kafka;
        JsonNode endpoints = JsonNode.Parse(await File.ReadAllTextAsync(_directory.Combine("endpoints.json")))!;
        _securedSilo = endpoints["kafka_listeners"]!.GetValue<string>().Split("SASL_PLAINTEXT://")[1];
        await Task.WhenAll(AllowEverythingAsync(_kafka), AllowEverythingAsync(_silo.Kafka));
        _barrier = new(await Wire.OpenAsync(_kafka));
        await LoadCoordinatorsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _barrier?.Dispose();
        await _broker.DisposeAsync();
        await (_silo?.DisposeAsync() ?? ValueTask.CompletedTask);
        _directory.Dispose();
    }

    public async Task<(HashSet<ApiVersion> Kafka, HashSet<ApiVersion> Ours)> ListVersionsAsync() =>
        (await ListVersionsAsync(_kafka), await ListVersionsAsync(_silo!.Kafka));

    /// <summary>
    /// Runs a sequence. After a difference, Kafka runs it again with more time. The silo gets a second run only if its first answers
    /// equal those, apart from their timing, so a race in the silo is never excused.
    /// </summary>
    public async Task<Replay> CheckAsync(Step[] steps)
    {
        Replay first = await RunAsync(steps, Pace.Quick);
        if (first.Unlisted.Count == 0)
        {
            return first;
        }
        IReadOnlyList<Exchange> patient = await RecordAsync(steps[..first.Sent], NewScope(), Pace.Patient);
        var aliases = new Aliases();
        bool stillDiffers = first
            .Answers.TakeWhile(ours => patient[ours.Index].Step == first.Recorded[ours.Index].Step)
            .SelectMany(ours =>
                patient[ours.Index]
                    .Compare(ours.Answer, aliases)
                    .Select(one => one with { IsBeforeFlush = first.IsBeforeFlush(ours.Index) })
            )
            .Any(difference => difference.Path != Difference.Timing && IntendedDifferences.Find(difference) is null);
        if (stillDiffers)
        {
            return first;
        }
        Interlocked.Increment(ref _repeated);
        return await RunAsync(steps, Pace.Patient);
    }

    public async Task<Replay> RunAsync(Step[] steps, Pace pace)
    {
        Scope scope = NewScope();
        return await ReplayAsync(await RecordAsync(steps, scope, pace), scope, pace);
    }

    private Scope NewScope() => new(Interlocked.Increment(ref _scopes));

    private async Task<IReadOnlyList<Exchange>> RecordAsync(Step[] steps, Scope scope, Pace pace)
    {
        using var recording = new Recording(Opener(steps, _kafka, _broker.Secured), _barrier!, scope, pace);
        IReadOnlyList<Exchange> recorded = await recording.RunAsync(steps);
        await DeleteTopicsAsync(_kafka, scope);
        return recorded;
    }

    private async Task<Replay> ReplayAsync(IReadOnlyList<Exchange> recorded, Scope scope, Pace pace)
    {
        using var replay = new Replay(
            Opener(recorded.Select(exchange => exchange.Step), _silo!.Kafka, _securedSilo),
            scope,
            pace,
            recorded
        );
        await replay.RunAsync();
        await DeleteTopicsAsync(_silo.Kafka, scope);
        return replay;
    }

    private static Func<Task<Wire>> Opener(IEnumerable<Step> steps, string plain, string secured) =>
        steps.Any(step => step.IsLimited) ? () => Wire.LogInAsync(secured) : () => Wire.OpenAsync(plain);

    // Sequences then deny the limited user some of their own topics.
    private static async Task AllowEverythingAsync(string address)
    {
        AclResourceType[] types = [AclResourceType.Topic, AclResourceType.Group, AclResourceType.Cluster, AclResourceType.TransactionalId];
        IEnumerable<CreateAclsRequest.AclCreation> rules = types.Select(type => new CreateAclsRequest.AclCreation
        {
            ResourceType = (sbyte)type,
            ResourceName = type == AclResourceType.Cluster ? AclPattern.ClusterName : AclPattern.Wildcard,
            ResourcePatternType = (sbyte)AclPatternType.Literal,
            Principal = PatternRequests.Principal,
            Host = "*",
            Operation = (sbyte)AclOperation.All,
            PermissionType = (sbyte)AclEffect.Allow,
        });
        using Wire wire = await Wire.OpenAsync(address);
        CreateAclsResponse created = await wire.AskAsync<CreateAclsResponse>(new CreateAclsRequest { Creations = [.. rules] }, 3);
        Assert.All(created.Results, result => Assert.Equal(0, result.ErrorCode));
    }

    private static async Task DeleteTopicsAsync(string address, Scope scope)
    {
        using Wire wire = await Wire.OpenAsync(address);
        await wire.AskAsync(
            new DeleteTopicsRequest { TopicNames = [.. Draw.TopicNames.Select(name => scope.Prefix + name)], TimeoutMs = 60_000 },
            5
        );
    }

    private static async Task<HashSet<ApiVersion>> ListVersionsAsync(string address)
    {
        using Wire wire = await Wire.OpenAsync(address);
        ApiVersionsResponse response = await wire.AskAsync<ApiVersionsResponse>(new ApiVersionsRequest(), 0);
        return [.. response.ApiKeys.SelectMany(api => ApiVersion.Range(api.ApiKey, api.MinVersion, api.MaxVersion))];
    }

    // Kafka creates each coordinator's topic when a client first looks for it.
    private async Task LoadCoordinatorsAsync()
    {
        using Wire wire = await Wire.OpenAsync(_kafka);
        foreach (sbyte type in (sbyte[])[0, 1, 2])
        {
            var find = new FindCoordinatorRequest { KeyType = type, CoordinatorKeys = ["group:AAAAAAAAAAAAAAAAAAAAAg:0"] };
            await Poll.UntilAsync(async () => (await wire.AskAsync<FindCoordinatorResponse>(find, 6)).Coordinators[0].ErrorCode == 0);
        }
        await _barrier!.PassAsync();
        await Poll.UntilAsync(async () => (await wire.AskAsync<ListGroupsResponse>(new ListGroupsRequest(), 0)).ErrorCode == 0);
        await Poll.UntilAsync(async () => (await wire.AskAsync<ListTransactionsResponse>(new ListTransactionsRequest(), 0)).ErrorCode == 0);
    }
}
