using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Tests.Rights;

/// <summary>
/// Calls every operation of every protocol with exactly the required permissions, with none, and anonymously. An operation without a matrix
/// row fails the test.
/// </summary>
[RunsIn(TestTier.Gate)]
public sealed class RightsMatrixTests(SecureSiloFixture fixture)
{
    private const string Authorized = "carol";
    private const string Unauthorized = "dave";

    [Fact]
    public async Task EveryOperation_HasARow()
    {
        await using KafkaClient client = await fixture.ConnectAsync();
        ApiVersionsResponse apis = await client.AskAsync<ApiVersionsRequest, ApiVersionsResponse>(
            new ApiVersionsRequest { ClientSoftwareName = "test", ClientSoftwareVersion = "1" },
            3
        );
        OpCode[] noRequests = [OpCode.Notification, OpCode.Error];

        Assert.Equal(
            apis.ApiKeys.Select(api => KafkaOperations.NameOf(api.ApiKey)).Order(),
            new KafkaOperations(fixture).All().Select(operation => operation.Name).Order()
        );
        Assert.Equal(
            Enum.GetValues<OpCode>().Except(noRequests).Select(ZooKeeperOperations.NameOf).Order(),
            new ZooKeeperOperations(fixture).All().Select(operation => operation.Name).Order()
        );
        Assert.Equal(
            (await new HttpOperations(fixture).ListAsync()).Order(),
            new HttpOperations(fixture).All().Select(operation => operation.Name).Order()
        );
        Assert.Equal(GrainOperations.List().Order(), GrainOperations.Names().Order());
    }

    [Fact]
    public Task KafkaOperations_AskForPermissions() => CheckAsync(new KafkaOperations(fixture).All());

    [Fact]
    public async Task AShareFetch_AlsoNeedsReadOnTheTopicThatItsIdNames()
    {
        string name = fixture.NewName();
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        await admin.CreateTopicAsync(name);
        Guid id = (await admin.AskAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = name }] }, 12))
            .Topics[0]
            .TopicId;
        await admin.AllowAsync($"User:{Authorized}", name, new Right(AclOperation.Read, AclResourceType.Group));
        await using KafkaClient client = await fixture.LogInAsync(Authorized);

        var response = await client.AskAsync<ShareFetchRequest, ShareFetchResponse>(
            new()
            {
                GroupId = name,
                MemberId = "m",
                Topics = [new() { TopicId = id, Partitions = [new()] }],
            },
            1
        );

        await admin.TakeAllAsync($"User:{Authorized}");
        Assert.Equal((short)ErrorCode.TopicAuthorizationFailed, response.Responses[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public Task ZooKeeperOperations_AskForPermissions() => CheckAsync(new ZooKeeperOperations(fixture).All());

    [Fact]
    public Task HttpOperations_AskForPermissions() => CheckAsync(new HttpOperations(fixture).All());

    [Fact]
    public async Task GrainOperations_AskForPermissions()
    {
        await using var grains = new GrainOperations(fixture);
        await CheckAsync(grains.All());
    }

    [Fact]
    public async Task WhatOnlySilosMayCall_IsRefusedToApps_OfSuperUsersToo()
    {
        await using var grains = new GrainOperations(fixture);
        Assert.Equal([], await grains.FindOpenToAsync("admin", fixture.NewName()));
    }

    private async Task CheckAsync(IEnumerable<Operation> operations)
    {
        await using KafkaClient admin = await fixture.LogInAsync("admin");
        List<string> expected = [];
        List<string> found = [];
        foreach (Operation operation in operations)
        {
            string name = fixture.NewName();
            if (operation.Name.Contains("/v1/queues", StringComparison.Ordinal))
            {
                await admin.AskAsync<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(new() { GroupId = name }, 0);
            }
            await PrepareAsync(admin, name);
            expected.Add(
                Row(
                    operation,
                    Outcome.Allowed,
                    operation.Needs.Length == 0 ? Outcome.Allowed : Outcome.Refused,
                    operation.IsOpen ? Outcome.Allowed : Outcome.Refused
                )
            );

            // Denied calls change nothing, so they do not affect the authorized call.
            Outcome anonymous = await operation.CallAsync(null, name);
            Outcome unauthorized = await operation.CallAsync(Unauthorized, name);
            await admin.AllowAsync($"User:{Authorized}", name, operation.Needs);
            Outcome authorized = await operation.CallAsync(Authorized, name);
            await admin.TakeAllAsync($"User:{Authorized}");
            found.Add(Row(operation, authorized, unauthorized, anonymous));
        }

        Assert.Equal(string.Join('\n', expected), string.Join('\n', found));
    }

    private static string Row(Operation operation, Outcome authorized, Outcome unauthorized, Outcome anonymous) =>
        $"{operation.Name}: authorized {authorized}, unauthorized {unauthorized}, without a login {anonymous}";

    /// <summary>Creates a topic, a group and a transactional id with the given name.</summary>
    internal static async Task PrepareAsync(KafkaClient admin, string name)
    {
        await admin.CreateTopicAsync(name);
        await admin.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(KafkaOperations.Commit(name), 7);
        await admin.AskAsync<InitProducerIdRequest, InitProducerIdResponse>(
            new InitProducerIdRequest { TransactionalId = name, TransactionTimeoutMs = 60_000 },
            4
        );
    }
}
