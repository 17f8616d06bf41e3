using System.Net;
using System.Reflection;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Serialization;
using StreamCoord.Client;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Grains;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Transactions;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>The matrix rows for grain methods that external applications can reference. Owns the applications' connections.</summary>
internal sealed class GrainOperations(SecureSiloFixture fixture) : IAsyncDisposable
{
    private const string ServiceId = "streamcoord";

    /// <summary>
    /// The required permissions. <c>shown</c>: unauthorized items are omitted from the response. <c>open</c>: allowed for every user,
    /// subject to znode ACLs. <c>silos</c>: denied to all applications.
    /// </summary>
    private const string Table = """
        ITopic.Create: Create Topic
        ITopic.GetPartitionCount: Describe Topic
        ITopic.Produce: Write Topic
        ITopic.ProduceAll: Write Topic
        IPartition.Consume: Read Topic
        IPartition.GetEnd: Describe Topic
        IPartition.Commit: Read Group, Read Topic
        IPartition.GetCommitted: Describe Group, Describe Topic
        IZNode.Create: open
        IZNode.Get: open
        IZNode.Exists: open
        IZNode.GetChildren: open
        IZNode.Set: open
        IZNode.Delete: open
        IZNode.Watch: open
        IZNode.Unwatch: open
        IZNodeTree.Multi: open
        IZNodeTree.OpenSession: open
        IZNodeTree.RenewOnce: open
        IZNodeTree.CloseSession: open
        IPartitionGrain.Append: Write Topic
        IPartitionGrain.BeginTerm: silos
        IPartitionGrain.Fetch: Read Topic
        IPartitionGrain.FindOffset: Describe Topic
        IPartitionGrain.WriteMarker: silos
        IPartitionGrain.DeleteRecords: Delete Topic
        IPartitionGrain.FindEpochEnd: Describe Topic
        IPartitionGrain.DescribeProducers: Read Topic
        IPartitionGrain.Describe: Describe Topic
        IPartitionGrain.Verify: Describe Topic
        IPartitionGrain.Maintain: silos
        IPartitionGrain.Reconfigure: silos
        IPartitionGrain.Remove: silos
        IPartitionKeysGrain.ReadKeys: Read Topic
        IPartitionKeysGrain.DescribeKeys: Describe Topic
        ITopicGrain.Create: Create Topic
        ITopicGrain.Describe: Describe Topic
        ITopicGrain.DescribeOrCreate: Describe Topic
        ITopicGrain.SetPartitionCount: Alter Topic
        ITopicGrain.MoveReplicas: Alter Cluster
        ITopicGrain.ElectPreferredLeader: Alter Cluster
        ITopicGrain.AlterConfigs: AlterConfigs Topic
        ITopicGrain.Delete: Delete Topic
        ITopicCatalogueGrain.List: shown Describe Topic
        IConsumerGroupGrain.Join: Read Group
        IConsumerGroupGrain.Sync: Read Group
        IConsumerGroupGrain.Heartbeat: Read Group
        IConsumerGroupGrain.Leave: Read Group
        IConsumerGroupGrain.ConsumerHeartbeat: Read Group, Describe Topic
        IConsumerGroupGrain.DescribeConsumers: Describe Group
        IConsumerGroupGrain.ForgetTopic: silos
        IConsumerGroupGrain.CommitOffsets: Read Group, Read Topic
        IConsumerGroupGrain.CommitTransactionOffsets: Write TransactionalId, Read Group, Read Topic
        IConsumerGroupGrain.FetchOffsets: Describe Group, Describe Topic
        IConsumerGroupGrain.DeleteOffsets: Delete Group, Read Topic
        IConsumerGroupGrain.Describe: Describe Group
        IConsumerGroupGrain.Delete: Delete Group
        IConsumerGroupGrain.Maintain: silos
        IStreamsGroupGrain.Heartbeat: silos
        IStreamsGroupGrain.ReportFailure: silos
        IStreamsGroupGrain.Describe: silos
        IShareGroupGrain.Heartbeat: Read Group, Describe Topic
        IShareGroupGrain.Describe: Describe Group
        IShareGroupGrain.DescribeProgress: Describe Group
        IShareGroupGrain.Reset: Read Group, Read Topic
        IShareGroupGrain.Forget: Delete Group, Read Topic
        IShareGroupGrain.Delete: Delete Group
        IQueueGrain.Take: Read Group, Read Topic
        IQueueGrain.Acknowledge: Read Group, Read Topic
        IQueueGrain.Release: Read Group, Read Topic
        IDeadLetterGrain.Locate: Describe Group
        IDeadLetterGrain.List: Describe Group, Read Topic
        IDeadLetterGrain.Redrive: Read Group, Read Topic, Write Topic
        IDeadLetterGrain.Purge: Delete Group, Read Topic
        IGroupConfigGrain.Describe: DescribeConfigs Group
        IGroupConfigGrain.Alter: AlterConfigs Group
        IGroupCatalogueGrain.List: shown Describe Group
        IGroupCatalogueGrain.ListOwn: shown Describe Group
        IGroupCatalogueGrain.ListConfigured: DescribeConfigs Cluster
        ITransactionGrain.InitProducer: Write TransactionalId
        ITransactionGrain.Enter: Write TransactionalId, Write Topic
        ITransactionGrain.End: Write TransactionalId
        ITransactionGrain.LeaveToTree: Write TransactionalId
        ITransactionGrain.Describe: Describe TransactionalId
        ITransactionGrain.Maintain: silos
        ITransactionCatalogueGrain.List: shown Describe TransactionalId
        ITransactionCatalogueGrain.ListOwn: shown Describe TransactionalId
        IProducerIdGrain.Next: Write Topic
        IZNodeClientGrain.Connect: open
        IZNodeClientGrain.Join: open
        IZNodeClientGrain.Request: open
        IZNodeClientGrain.AddWatch: open
        IZNodeClientGrain.RemoveWatches: open
        IZNodeClientGrain.Replay: open
        IZNodeClientGrain.Sync: open
        IZNodeClientGrain.Authenticate: open
        IZNodeClientGrain.OpenSession: open
        IZNodeClientGrain.ResumeSession: open
        IZNodeClientGrain.Ping: open
        IZNodeClientGrain.ReadHistory: open
        IZNodeClientGrain.Disconnect: open
        IZNodeGrain.Read: open
        IZNodeGrain.Activate: silos
        IZNodeGrain.Pin: silos
        IZNodeGrain.Unpin: silos
        IZNodeTreeGrain.GetTerm: silos
        IZNodeTreeGrain.Submit: silos
        IZNodeTreeGrain.Sync: silos
        IZNodeTreeGrain.Touch: silos
        IZNodeTreeGrain.ListExpiries: silos
        IZNodeTreeGrain.ResumeSession: silos
        """;

    private static readonly ErrorCode[] Refusals =
    [
        ErrorCode.TopicAuthorizationFailed,
        ErrorCode.GroupAuthorizationFailed,
        ErrorCode.ClusterAuthorizationFailed,
        ErrorCode.TransactionalIdAuthorizationFailed,
    ];

    private readonly Dictionary<string, IHost> _apps = [];
    private bool _refusesStrangers;

    /// <summary>The names of all grain methods.</summary>
    public static IEnumerable<string> List() => Methods().Select(NameOf);

    /// <summary>The names of all rows.</summary>
    public static IEnumerable<string> Names() => Rows().Select(row => row.Name);

    /// <summary>The operations that authorized users may call.</summary>
    public IEnumerable<Operation> All() =>
        Rows()
            .Where(row => row.Needs != "silos")
            .Select(row =>
            {
                MethodInfo method = Methods().Single(method => NameOf(method) == row.Name);
                bool isShown = row.Needs.StartsWith("shown ", StringComparison.Ordinal);
                Right[] needs = row.Needs == "open" ? [] : [.. row.Needs[(isShown ? "shown ".Length : 0)..].Split(", ").Select(RightOf)];
                return new Operation(row.Name, needs, (user, name) => CallAsync(user, method, name, isShown));
            });

    /// <summary>Calls the silo-only methods, which even superusers must not reach, and returns those that were not rejected.</summary>
    public async Task<IReadOnlyList<string>> FindOpenToAsync(string user, string name)
    {
        List<string> open = [];
        foreach ((string method, _) in Rows().Where(row => row.Needs == "silos"))
        {
            if (await CallAsync(user, Methods().Single(one => NameOf(one) == method), name, isShown: false) != Outcome.Refused)
            {
                open.Add(method);
            }
        }
        return open;
    }

    /// <summary>Connects a separate Orleans client as the user.</summary>
    public async Task<IGrainFactory> ConnectAsync(string? user)
    {
        if (_apps.TryGetValue(user ?? "", out IHost? known))
        {
            return (IGrainFactory)known.Services.GetService(typeof(IGrainFactory))!;
        }
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(IPEndPoint.Parse(fixture.Silo.Gateway));
            client.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (fixture.ClusterId, ServiceId));
            // Otherwise Orleans would retry for minutes.
            client.UseConnectionRetryFilter((_, _) => Task.FromResult(false));
            client.UseStreamCoordSecurity(app =>
                (app.CaPath, app.User, app.Password) = (fixture.AuthorityPath, user, user is null ? null : $"{user}-secret")
            );
        });
        IHost host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        _apps[user ?? ""] = host;
        return (IGrainFactory)host.Services.GetService(typeof(IGrainFactory))!;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IHost app in _apps.Values)
        {
            await app.StopAsync();
            app.Dispose();
        }
    }

    private static IEnumerable<(string Name, string Needs)> Rows() =>
        Table.Split('\n').Select(line => line.Split(": ")).Select(row => (row[0], row[1]));

    private static IEnumerable<MethodInfo> Methods() =>
        typeof(IPartitionGrain)
            .Assembly.GetTypes()
            .Where(type => type.IsInterface && typeof(IGrain).IsAssignableFrom(type))
            .SelectMany(type => type.GetMethods());

    private static string NameOf(MethodInfo method) => $"{method.DeclaringType!.Name}.{method.Name}";

    private static Right RightOf(string text) =>
        new(Enum.Parse<AclOperation>(text.Split(' ')[0]), Enum.Parse<AclResourceType>(text.Split(' ')[1]));

    private async Task<Outcome> CallAsync(string? user, MethodInfo method, string name, bool isShown)
    {
        if (user is null)
        {
            return await IsLetInAsync() ? Outcome.Allowed : Outcome.Refused;
        }
        IGrainFactory grains = await ConnectAsync(user);
        try
        {
            var call = (Task)
                method.Invoke(
                    Find(grains, method.DeclaringType!, name),
                    [
                        .. method
                            .GetParameters()
                            .Select(parameter =>
                                parameter.Name is "topic" or "group" ? name
                                : parameter.Name == "countMax" ? 1
                                : ArgumentOf(parameter.ParameterType, name)
                            ),
                    ]
                )!;
            await call;
            object? reply = call.GetType().GetProperty("Result")?.GetValue(call);
            if (fixture.IsClosed && method.ReturnType.IsGenericType)
            {
                fixture.Shown.Add(Encoding.Latin1.GetString(_apps[user].Services.GetRequiredService<Serializer>().SerializeToArray(reply)));
            }
            return
                (isShown && !Shows(reply, name))
                || (reply?.GetType().GetProperty("Error")?.GetValue(reply) is ErrorCode error && Refusals.Contains(error))
                ? Outcome.Refused
                : Outcome.Allowed;
        }
        catch (Exception refusal)
            when (refusal is UnauthorizedAccessException || (refusal is StreamCoordException failure && Refusals.Contains(failure.Code)))
        {
            return Outcome.Refused;
        }
        catch (Exception)
        {
            // The dummy arguments caused this failure, so the call reached the grain.
            return Outcome.Allowed;
        }
    }

    // Checked once for all methods, because a rejected client cannot call any.
    private async Task<bool> IsLetInAsync()
    {
        if (!_refusesStrangers)
        {
            await Assert.ThrowsAnyAsync<Exception>(() => ConnectAsync(null));
            _refusesStrangers = true;
        }
        return false;
    }

    private static IGrain Find(IGrainFactory grains, Type type, string name) =>
        typeof(IGrainWithGuidKey).IsAssignableFrom(type) ? grains.GetGrain(type, Guid.NewGuid())
        : typeof(IGrainWithIntegerKey).IsAssignableFrom(type) ? grains.GetGrain(type, 0)
        : grains.GetGrain(
            type,
            type == typeof(IPartition) || type == typeof(IPartitionGrain) || type == typeof(IPartitionKeysGrain) ? $"{name}/0"
                : type == typeof(IZNodeTreeGrain) ? $"1/{IZNodeTreeGrain.TreeName}"
                : name
        );

    // Only the arguments that identify resources matter.
    private static object? ArgumentOf(Type type, string name)
    {
        TopicPartition[] partitions = [new(name, 0)];
        var commit = new CommitOffsetsRequest(
            CommitOffsetsRequest.NoGeneration,
            "",
            null,
            -1,
            [new OffsetToCommit(partitions[0], Offset.Zero, LeaderEpoch.Unknown, null)]
        );
        return type == typeof(AppendRequest) ? new AppendRequest(new RecordData(Requests.Batch("a")), RequiredAcks.All)
            : type == typeof(ConsumerHeartbeatRequest)
                ? new ConsumerHeartbeatRequest
                {
                    MemberId = "m",
                    Epoch = new GroupEpoch(0),
                    TopicNames = [name],
                    RebalanceTimeoutMs = 1_000,
                }
            : type == typeof(CommitOffsetsRequest) ? commit
            : type == typeof(CommitTransactionOffsetsRequest) ? new CommitTransactionOffsetsRequest(name, 1, 0, true, commit)
            : type == typeof(EnterTransactionRequest) ? new EnterTransactionRequest(1, 0, partitions, EnterMode.Add)
            : type == typeof(IReadOnlyList<TopicPartition>) ? partitions
            : type == typeof(TopicRecord) ? new TopicRecord("k", "v")
            : type == typeof(IReadOnlyList<TopicRecord>) ? new TopicRecord[] { new("k", "v") }
            : type == typeof(TopicPartition) ? partitions[0]
            : type == typeof(IReadOnlyList<OffsetToCommit>) ? commit.Offsets
            : type == typeof(string) ? ""
            : type.IsValueType ? Activator.CreateInstance(type)
            : null;
    }

    private static bool Shows(object? reply, string name) =>
        reply switch
        {
            IReadOnlyList<string> names => names.Contains(name),
            ListGroupsReply groups => groups.Groups.Any(group => group.GroupId == name),
            ListTransactionsReply transactions => transactions.Transactions.Any(transaction => transaction.TransactionalId == name),
            _ => false,
        };
}
