using System.Net;
using System.Text.Json;
using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using Beat = StreamCoord.Protocol.Kafka.Messages.StreamsGroupHeartbeatRequest;
using BeatAnswer = StreamCoord.Protocol.Kafka.Messages.StreamsGroupHeartbeatResponse;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Tests streams groups over the wire, including how the other group APIs and HTTP report them.</summary>
public sealed class StreamsGroupTests(SiloFixture fixture) : TopicTests(fixture)
{
    private const sbyte MissingInternalTopics = 3;

    private string GroupId => $"app-{TopicName}";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AMember_GetsItsTopicsAndTasks_IsDescribed_AndLeaves()
    {
        BeatAnswer ready = await Client.StartStreamsAsync(GroupId, TopicName);
        Assert.Equal(["0:0", "1:0"], ready.ActiveTasks!.Select(tasks => $"{tasks.SubtopologyId}:{tasks.Partitions.Single()}"));
        Assert.Equal((0, 0, 5_000), (ready.Status!.Count, ready.WarmupTasks!.Count, ready.HeartbeatIntervalMs));
        BeatAnswer.EndpointToPartitions endpoint = Assert.Single(ready.PartitionsByUserEndpoint!);
        Assert.Equal([TopicName, $"{GroupId}-words-repartition"], endpoint.ActivePartitions.Select(topic => topic.Topic));

        StreamsGroupDescribeResponse.DescribedGroup group = await DescribeAsync(Client);
        StreamsGroupDescribeResponse.Member member = Assert.Single(group.Members);
        Assert.Equal(("Stable", ready.MemberEpoch), (group.GroupState, group.AssignmentEpoch));
        Assert.Equal(("process-m", "test", 50_000), (member.ProcessId, member.ClientId, (int)member.UserEndpoint!.Port));
        Assert.Equal(1, group.Topology!.Subtopologies![0].StateChangelogTopics.Single().Partitions);
        Assert.Equal(("streams", "streams", "Stable"), await ListAsync());
        var configs = new DescribeConfigsRequest
        {
            Resources =
            [
                new()
                {
                    ResourceType = 2,
                    ResourceName = $"{GroupId}-counts-changelog",
                    ConfigurationKeys = ["cleanup.policy"],
                },
            ],
        };
        Assert.Equal(
            "compact",
            (await Client.AskAsync<DescribeConfigsRequest, DescribeConfigsResponse>(configs, 4)).Results[0].Configs[0].Value
        );

        Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteAsync());
        Assert.Equal(-1, (await Client.SendStreamsAsync(StreamsRequests.Beat(GroupId, -1))).MemberEpoch);
        Assert.Equal(ErrorCode.None, await DeleteAsync());
        Assert.Equal(ErrorCode.GroupIdNotFound, (ErrorCode)(await DescribeAsync(Client)).ErrorCode);
    }

    [Fact]
    public async Task AnEmptyGroup_ChangesItsProtocolEitherWay_AndKeepsItsOffsets()
    {
        Assert.Equal(ErrorCode.None, await CommitAsync(Client, "", -1, 7));
        BeatAnswer ready = await Client.StartStreamsAsync(GroupId, TopicName);
        Assert.Equal(7, await FetchOffsetAsync(Client));
        Assert.Equal(ErrorCode.None, await CommitAsync(Client, "m", ready.MemberEpoch, 8));
        Assert.Equal(ErrorCode.UnknownMemberId, await CommitAsync(Client, "", -1, 0));
        Assert.Equal(ErrorCode.InconsistentGroupProtocol, (ErrorCode)(await JoinClassicAsync(Client)).ErrorCode);
        var consumer = new ConsumerGroupHeartbeatRequest
        {
            GroupId = GroupId,
            MemberId = "c",
            SubscribedTopicNames = [],
            TopicPartitions = [],
        };
        Assert.Equal(
            ErrorCode.GroupIdNotFound,
            (ErrorCode)(await Client.AskAsync<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>(consumer, 1)).ErrorCode
        );

        await Client.SendStreamsAsync(StreamsRequests.Beat(GroupId, -1));
        Assert.Equal(0, (await JoinClassicAsync(Client)).ErrorCode);

        Assert.Equal(8, await FetchOffsetAsync(Client));
        Assert.Equal("classic", (await ListAsync()).Type);
        Assert.Contains("is a classic group", (await Client.SendStreamsAsync(StreamsRequests.Join(GroupId, TopicName))).ErrorMessage);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AGroupThatWasClassic_KeepsItsMembersAndTasks_WhenTheSiloIsKilled()
    {
        using var directory = new TemporaryDirectory();
        int epoch;
        await using (SiloProcess silo = await SiloProcess.StartAsync(directory.Path))
        {
            await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);
            await client.CreateTopicAsync(TopicName);
            var leave = new LeaveGroupRequest { GroupId = GroupId, MemberId = (await JoinClassicAsync(client)).MemberId };
            await client.AskAsync<LeaveGroupRequest, LeaveGroupResponse>(leave, 2);
            epoch = (await client.StartStreamsAsync(GroupId, TopicName)).MemberEpoch;
            await CommitAsync(client, "m", epoch, 5);
            await silo.KillAsync();
        }

        await using SiloProcess restarted = await SiloProcess.StartAsync(directory.Path);
        await using KafkaClient again = await KafkaClient.ConnectAsync(restarted.Kafka);
        BeatAnswer beat = await Poll.ForAsync(
            () => again.SendStreamsAsync(StreamsRequests.Beat(GroupId, epoch)),
            answer => !((ErrorCode)answer.ErrorCode).IsRetriable()
        );

        // A new coordinator repeats the assignment once, because the member may have missed it.
        Assert.Equal((0, epoch, 2), ((int)beat.ErrorCode, beat.MemberEpoch, beat.ActiveTasks!.Count));
        beat = await again.SendStreamsAsync(StreamsRequests.Beat(GroupId, epoch));
        Assert.Equal((0, epoch, null), (beat.ErrorCode, beat.MemberEpoch, beat.ActiveTasks));
        Assert.Equal(2, (await DescribeAsync(again)).Members.Single().Assignment.ActiveTasks.Count);
        Assert.Equal(5, await FetchOffsetAsync(again));
    }

    [Fact]
    public async Task ATopicThatCannotBeCreated_IsExplained_ToTheMemberAndOverHttp()
    {
        Beat join = StreamsRequests.Join(GroupId, TopicName);
        join.Topology!.Subtopologies[0].StateChangelogTopics[0].ReplicationFactor = 3;

        BeatAnswer joined = await Client.SendStreamsAsync(join);

        string detail = joined.Status!.Single(status => status.StatusCode == MissingInternalTopics).StatusDetail;
        Assert.Contains($"Could not create '{GroupId}-counts-changelog'", detail);
        // The other topic was created, which makes a failure from before then outdated.
        JsonElement topology = await Poll.ForAsync(
            async () =>
            {
                await Client.SendStreamsAsync(join);
                return await GetAsync("topology");
            },
            json => json.GetProperty("problem").GetString()!.Contains("counts-changelog. Could not create")
        );
        Assert.Equal("NotReady", topology.GetProperty("state").GetString());
    }

    [Fact]
    public async Task Http_ShowsTheTopologyInOrder_AndEachTasksOwnerAndLag()
    {
        await Client.ProduceAsync(Requests.Produce(TopicName, Requests.Batch("a", "b", "c")));
        using HttpResponseMessage unknown = await Fixture.Silo.Http.GetAsync($"/v1/groups/{GroupId}/tasks", Stop);
        Assert.Equal(HttpStatusCode.NotFound, unknown.StatusCode);
        await CommitAsync(Client, "m", (await Client.StartStreamsAsync(GroupId, TopicName)).MemberEpoch, 1);

        JsonElement task = await Poll.ForAsync(
            async () => (await GetAsync("tasks")).GetProperty("items")[0],
            first => first.GetProperty("lag_records").GetInt64() == 2
        );

        Assert.Equal(("0_0", "test"), (task.GetProperty("id").GetString(), task.GetProperty("owner").GetProperty("client_id").GetString()));
        JsonElement parts = (await GetAsync("topology")).GetProperty("subtopologies");
        Assert.Equal(["0", "1"], parts.EnumerateArray().Select(part => part.GetProperty("id").GetString()));
        Assert.Equal(2, (await GetAsync("members")).GetProperty("items")[0].GetProperty("partitions").GetInt32());
    }

    [Fact]
    public async Task AStaticMember_StaysWhileItRestarts_AndReturnsUnderAnotherId()
    {
        (Beat join, Beat leave) = (StreamsRequests.Join(GroupId, TopicName), StreamsRequests.Beat(GroupId, -2));
        join.InstanceId = leave.InstanceId = "static";
        await Client.SendStreamsAsync(join);

        Assert.Equal(-2, (await Client.SendStreamsAsync(leave)).MemberEpoch);
        Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteAsync());
        join.MemberId = "restarted";
        await Client.SendStreamsAsync(join);

        StreamsGroupDescribeResponse.Member member = Assert.Single((await DescribeAsync(Client)).Members);
        Assert.Equal(("restarted", "static"), (member.MemberId, member.InstanceId));
    }

    [Fact]
    public async Task WhatKafkaLacksToo_IsRefusedWithAdvice()
    {
        Action<Beat>[] changes =
        [
            join => join.InstanceId = "",
            join => join.Topology!.Subtopologies[1].SourceTopicRegex = [".*"],
            join => join.TaskOffsets = [],
            join => join.StandbyTasks = null,
            join => join.GroupId = "",
        ];
        foreach (Action<Beat> change in changes)
        {
            Beat join = StreamsRequests.Join(GroupId, TopicName);
            change(join);

            BeatAnswer refused = await Client.SendStreamsAsync(join);

            Assert.Equal((ErrorCode.InvalidRequest, "", null), ((ErrorCode)refused.ErrorCode, refused.MemberId, refused.ActiveTasks));
        }
        Assert.Equal(ErrorCode.GroupIdNotFound, await DeleteAsync());
    }

    private async Task<StreamsGroupDescribeResponse.DescribedGroup> DescribeAsync(KafkaClient client) =>
        (await client.AskAsync<StreamsGroupDescribeRequest, StreamsGroupDescribeResponse>(new() { GroupIds = [GroupId] }, 0)).Groups[0];

    private Task<JoinGroupResponse> JoinClassicAsync(KafkaClient client) =>
        client.AskAsync<JoinGroupRequest, JoinGroupResponse>(
            new()
            {
                GroupId = GroupId,
                ProtocolType = "consumer",
                SessionTimeoutMs = 300_000,
                RebalanceTimeoutMs = 300_000,
                Protocols = [new() { Name = "stream", Metadata = new byte[1] }],
            },
            3
        );

    private async Task<ErrorCode> CommitAsync(KafkaClient client, string member, int epoch, long offset)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = GroupId,
            MemberId = member,
            GenerationIdOrMemberEpoch = epoch,
            Topics = [new() { Name = TopicName, Partitions = [new() { CommittedOffset = offset }] }],
        };
        return (ErrorCode)(await client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(request, 9)).Topics[0].Partitions[0].ErrorCode;
    }

    private async Task<long> FetchOffsetAsync(KafkaClient client) =>
        (await client.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(new() { GroupId = GroupId, Topics = null }, 7))
            .Topics.Single()
            .Partitions.Single()
            .CommittedOffset;

    private async Task<(string Type, string Protocol, string State)> ListAsync() =>
        (await Client.AskAsync<ListGroupsRequest, ListGroupsResponse>(new(), 5))
            .Groups.Where(group => group.GroupId == GroupId)
            .Select(group => (group.GroupType, group.ProtocolType, group.GroupState))
            .Single();

    private async Task<ErrorCode> DeleteAsync() =>
        (ErrorCode)
            (await Client.AskAsync<DeleteGroupsRequest, DeleteGroupsResponse>(new() { GroupsNames = [GroupId] }, 3)).Results[0].ErrorCode;

    private Task<JsonElement> GetAsync(string part) =>
        Fixture.Silo.Http.GetFromJsonAsync<JsonElement>($"/v1/groups/{GroupId}/{part}", Stop);
}
