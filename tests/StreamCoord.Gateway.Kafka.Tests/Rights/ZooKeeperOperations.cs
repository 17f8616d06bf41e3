using StreamCoord.Gateway.ZooKeeper.Tests.Client;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Security;
using StreamCoord.TestSupport.Sasl;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>
/// The matrix rows for the ZooKeeper protocol, one per request. Writes target the service's znodes. Other requests are governed by znode
/// ACLs.
/// </summary>
internal sealed class ZooKeeperOperations(SecureSiloFixture fixture)
{
    private const int TimeoutMs = 10_000;
    private const int AnyVersion = -1;

    private static readonly Right ConfigureCluster = KafkaOperations.Cluster(AclOperation.AlterConfigs);

    public static string NameOf(OpCode opCode) => $"ZooKeeper {opCode}";

    public IEnumerable<Operation> All()
    {
        yield return Changing(OpCode.Create, name => new CreateRequest(Quota(name), null, AclEntry.Open, 0));
        yield return Changing(OpCode.Create2, name => new CreateRequest(Quota(name), null, AclEntry.Open, 0));
        yield return Changing(OpCode.CreateContainer, name => new CreateRequest(
            Quota(name),
            null,
            AclEntry.Open,
            (int)CreateMode.Container
        ));
        yield return Changing(OpCode.CreateTtl, name => new CreateTtlRequest(
            Quota(name),
            null,
            AclEntry.Open,
            (int)CreateMode.PersistentWithTtl,
            60_000
        ));
        yield return Changing(OpCode.CreateIfNotExists, name => new CreateRequest(Quota(name), null, AclEntry.Open, 0));
        yield return Changing(OpCode.Delete, name => new DeleteRequest(Quota(name), AnyVersion), isThere: true);
        yield return Changing(OpCode.RemoveRecursive, name => new RemoveRecursiveRequest(Quota(name), 10), isThere: true);
        yield return Changing(OpCode.SetAcl, name => new SetAclRequest(Quota(name), AclEntry.Open, AnyVersion), isThere: true);
        yield return Changing(OpCode.SetData, name => new SetDataRequest($"/config/topics/{name}", "{}"u8.ToArray(), AnyVersion)) with
        {
            Needs = [KafkaOperations.Topic(AclOperation.AlterConfigs)],
        };
        yield return Changing(OpCode.Multi, name => new MultiRequest([
            MultiRequest.Of(OpCode.Create, new CreateRequest(Quota(name), null, AclEntry.Open, 0)),
        ]));
        yield return Open(OpCode.Exists, new ExistsRequest("/", false));
        yield return Open(OpCode.GetData, new GetDataRequest("/", false));
        yield return Open(OpCode.GetAcl, new GetAclRequest("/"));
        yield return Open(OpCode.GetChildren, new GetChildrenRequest("/", false));
        yield return Open(OpCode.GetChildren2, new GetChildren2Request("/", false));
        yield return Open(OpCode.FilteredList, new FilteredListRequest("/", false, ChildFilter.All));
        yield return Open(OpCode.GetAllChildrenNumber, new GetAllChildrenNumberRequest("/"));
        yield return Open(OpCode.GetEphemerals, new GetEphemeralsRequest("/"));
        yield return Open(OpCode.MultiRead, new MultiRequest([MultiRequest.Of(OpCode.GetChildren, new GetChildrenRequest("/", false))]));
        yield return Open(OpCode.Sync, new SyncRequest("/"));
        yield return Open(OpCode.Ping, default(EmptyRecord), Xids.Ping);
        yield return Open(OpCode.WhoAmI, default(EmptyRecord));
        yield return Open(OpCode.Auth, new AuthPacket(0, "digest", "a:b"u8.ToArray()), Xids.Auth);
        yield return Open(OpCode.AddWatch, new AddWatchRequest("/", 0));
        yield return Open(OpCode.CheckWatches, new CheckWatchesRequest("/", 3));
        yield return Open(OpCode.RemoveWatches, new RemoveWatchesRequest("/", 3));
        yield return Open(OpCode.SetWatches, new SetWatchesRequest(default, [], [], []), Xids.SetWatches);
        yield return Open(OpCode.SetWatches2, new SetWatches2Request(default, [], [], [], [], []), Xids.SetWatches);
        yield return Open(OpCode.CloseSession, default(EmptyRecord));
        // Always rejected, or valid only within a multi.
        yield return Open(OpCode.Reconfig, new ReconfigRequest(null, null, null, 0));
        yield return Open(OpCode.Check, new CheckVersionRequest("/", AnyVersion));
        yield return Open(OpCode.CheckNotExists, new CheckVersionRequest("/", AnyVersion));
        yield return Open(OpCode.DeleteContainer, default(EmptyRecord));
        yield return Open(OpCode.CreateSession, default(EmptyRecord));
        yield return new Operation(NameOf(OpCode.Sasl), [], async (user, _) =>
        {
            await using ZooKeeperClient client = await ConnectAsync(user ?? "dave");
            return Outcome.Allowed;
        }) { IsOpen = true };
    }

    /// <summary>Opens a session as the user, or anonymously if the user is null.</summary>
    public async Task<ZooKeeperClient> ConnectAsync(string? user)
    {
        ZooKeeperClient client = await (
            fixture.IsClosed
                ? ZooKeeperClient.DialTlsAsync(fixture.Silo.ZooKeeper, null)
                : ZooKeeperClient.DialAsync(fixture.Silo.ZooKeeper)
        );
        await client.ConnectAsync(TimeoutMs);
        if (user is not null)
        {
            SaslResponse challenge = (await client.AskAsync(OpCode.Sasl, new SaslRequest(Array.Empty<byte>()))).Body<SaslResponse>();
            (
                await client.AskAsync(
                    OpCode.Sasl,
                    new SaslRequest(DigestMd5TestClient.Answer(challenge.Token!.Value.Span, user, $"{user}-secret"))
                )
            ).Body<SaslResponse>();
        }
        return client;
    }

    private static string Quota(string name) => $"/zookeeper/quota/{name}";

    private Operation Changing<TRequest>(OpCode opCode, Func<string, TRequest> request, bool isThere = false)
        where TRequest : IJuteRecord<TRequest> => new(NameOf(opCode), [ConfigureCluster], async (user, name) =>
        {
            if (isThere)
            {
                await using ZooKeeperClient admin = await ConnectAsync("admin");
                await admin.CreateAsync(Quota(name));
            }
            await using ZooKeeperClient client = await ConnectAsync(user);
            Message answer = await client.AskAsync(opCode, request(name));
            bool isRefused =
                answer.Error is ZNodeError.NoAuth or ZNodeError.AuthFailed
                || (opCode == OpCode.Multi && (await client.ExistsAsync(Quota(name))).Error == ZNodeError.NoNode);
            return isRefused ? Outcome.Refused : Outcome.Allowed;
        });

    private Operation Open<TRequest>(OpCode opCode, TRequest request, int? xid = null)
        where TRequest : IJuteRecord<TRequest> => new(NameOf(opCode), [], async (user, _) =>
        {
            await using ZooKeeperClient client = await ConnectAsync(user);
            return (await client.AskAsync(opCode, request, xid)).Error is ZNodeError.NoAuth or ZNodeError.AuthFailed
                ? Outcome.Refused
                : Outcome.Allowed;
        }) { IsOpen = true };
}
