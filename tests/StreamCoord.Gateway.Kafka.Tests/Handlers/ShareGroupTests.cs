using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>"3-5 d2" means the offsets 3 to 5 on their second delivery. In an acknowledgement, "3-5:1" gives them the type 1.</summary>
public sealed class ShareGroupTests(SiloFixture fixture) : TopicTests(fixture)
{
    private readonly Dictionary<string, int> _epochs = [];
    private Guid _topicId;

    private string Group => $"share-{TopicName}";

    [Fact]
    public async Task AFetch_RoundsUpToABatch_OrKeepsItsLimit_AndRedeliversFirst()
    {
        await PrepareAsync();

        Assert.Equal("0-9 d1", await TakeAsync("a", 1, mode: 0));
        Assert.Equal("10-12 d1", await TakeAsync("b", 3));
        Assert.Equal("", await TakeAsync("b", 0));
        Assert.Equal(ErrorCode.None, await AnswerAsync("a", "0-3:1,2,2,3 4-9:1"));
        Assert.Equal("1-2 d2, 13-20 d1", await TakeAsync("b", 10));
        Assert.Equal("21-29 d1", await TakeAsync("a", 1, mode: 0));
        // The rejected record counts until its dead letter is written.
        await Poll.UntilAsync(async () => await ProgressAsync() == (1, 22));
    }

    [Theory]
    [InlineData("1-1:1 5-5:1", ErrorCode.InvalidRecordState)]
    [InlineData("1-1:1 2-9223372036854775807:1", ErrorCode.InvalidRequest)]
    [InlineData("2-1:1", ErrorCode.InvalidRequest)]
    [InlineData("1-2:1 2-3:1", ErrorCode.InvalidRequest)]
    [InlineData("1-3:1,1", ErrorCode.InvalidRequest)]
    [InlineData("1-1:", ErrorCode.InvalidRequest)]
    [InlineData("1-1:4", ErrorCode.InvalidRequest)]
    [InlineData("1-1:5", ErrorCode.InvalidRequest)]
    [InlineData("0-0:2", ErrorCode.None)]
    public async Task ABadOrLateAcknowledgement_ChangesNothing(string ranges, ErrorCode expected)
    {
        await PrepareAsync();
        await TakeAsync("a", 5);
        await TakeAsync("b", 5);
        await AnswerAsync("a", "0-0:1");

        Assert.Equal(expected, await AnswerAsync("a", ranges));

        Assert.Equal((1, 29), await ProgressAsync());
        Assert.Equal(ErrorCode.None, await AnswerAsync("a", "1-4:4", renews: true));
    }

    [Fact]
    public async Task ARecordThatKeepsFailing_IsSentAlone_AndThenDropped()
    {
        await PrepareAsync();

        foreach (string expected in new[] { "0-1 d1", "0-1 d2", "0-1 d3", "0-0 d4", "0-0 d5", "1-1 d4" })
        {
            Assert.Equal(expected, await TakeAsync("a", 2));
            await AnswerAsync("a", $"{expected[..3]}:2");
        }
    }

    [Fact]
    public async Task AWorkersConnection_CreatesNoTopic()
    {
        await PrepareAsync();
        await using KafkaClient worker = await Fixture.ConnectAsync();
        await TakeAsync("a", 1, client: worker);
        var request = new MetadataRequest { Topics = [new() { Name = $"{TopicName}-gone" }], AllowAutoTopicCreation = true };

        MetadataResponse response = await worker.AskAsync<MetadataRequest, MetadataResponse>(request, 12);

        Assert.Equal((short)ErrorCode.UnknownTopicOrPartition, response.Topics[0].ErrorCode);
    }

    [Fact]
    public async Task ASession_ChecksItsEpochs_AndReleasesRecordsWhenItEnds()
    {
        await PrepareAsync();
        _epochs["b"] = 1;
        Assert.Equal(nameof(ErrorCode.ShareSessionNotFound), await TakeAsync("b", 30));
        _epochs["b"] = 0;
        await using (KafkaClient other = await Fixture.ConnectAsync())
        {
            Assert.Equal("0-29 d1", await TakeAsync("a", 30, client: other));
        }

        Assert.Equal("0-29 d2", await TakeAsync("b", 30));
        _epochs["b"] = 7;
        Assert.Equal(nameof(ErrorCode.InvalidShareSessionEpoch), await TakeAsync("b", 1));
        Assert.Equal(nameof(ErrorCode.InvalidRequest), await TakeAsync("b", 1, mode: 7));
        _epochs["b"] = -1;
        Assert.Equal(ErrorCode.None, await AnswerAsync("b", "0-9:1"));
        Assert.Equal("10-29 d3", await TakeAsync("c", 30));
    }

    [Fact]
    public async Task AGroup_IsAdministeredOnlyWithoutMembers()
    {
        await PrepareAsync();
        await TakeAsync("a", 5);
        ShareGroupHeartbeatResponse joined = await HeartbeatAsync(0);
        var described = await Client.AskAsync<ShareGroupDescribeRequest, ShareGroupDescribeResponse>(new() { GroupIds = [Group] }, 1);
        var listed = await Client.AskAsync<ListGroupsRequest, ListGroupsResponse>(new() { TypesFilter = ["share"] }, 5);

        Assert.Equal(_topicId, joined.Assignment!.TopicPartitions.Single().TopicId);
        Assert.Equal(TopicName, described.Groups[0].Members.Single().Assignment.TopicPartitions.Single().TopicName);
        Assert.Equal("Stable", listed.Groups.Single(group => group.GroupId == Group).GroupState);
        Assert.Null((await HeartbeatAsync(joined.MemberEpoch)).Assignment);
        Assert.Equal((short)ErrorCode.FencedMemberEpoch, (await HeartbeatAsync(99)).ErrorCode);
        Assert.Equal((ErrorCode.NonEmptyGroup, ErrorCode.NonEmptyGroup), (await ResetAsync(2), await DeleteAsync()));

        await HeartbeatAsync(-1);
        await ResetAsync(2);
        Assert.Equal("2-2 d1", await TakeAsync("a", 1));
        await ResetAsync(500);
        Assert.Equal((30, 0), await ProgressAsync());
        await Client.AskAsync<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(
            new() { GroupId = Group, Topics = [new() { TopicName = TopicName }] },
            0
        );
        Assert.Equal((-1, -1), await ProgressAsync());
        await TakeAsync("a", 0);
        Assert.Equal((30, 0), await ProgressAsync());
    }

    [Fact]
    public async Task DeletingTheOffsetsOfNoTopic_StillChecksTheGroup()
    {
        Assert.Equal(ErrorCode.GroupIdNotFound, await DeleteNothingAsync());
        await HeartbeatAsync(0);
        Assert.Equal(ErrorCode.NonEmptyGroup, await DeleteNothingAsync());
        await HeartbeatAsync(-1);
        Assert.Equal(ErrorCode.None, await DeleteNothingAsync());

        async Task<ErrorCode> DeleteNothingAsync()
        {
            var request = new DeleteShareGroupOffsetsRequest { GroupId = Group };
            return (ErrorCode)
                (await Client.AskAsync<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(request, 0)).ErrorCode;
        }
    }

    [Fact]
    public async Task AWorker_IsThrottledByTheConsumerQuota()
    {
        await PrepareAsync();
        await Client.AskAsync<AlterClientQuotasRequest, AlterClientQuotasResponse>(
            new()
            {
                Entries =
                [
                    new()
                    {
                        Entity = [new() { EntityType = "client-id", EntityName = Group }],
                        Ops = [new() { Key = "consumer_byte_rate", Value = 5 }],
                    },
                ],
            },
            1
        );
        await using KafkaClient limited = await KafkaClient.ConnectAsync(Fixture.Silo.Kafka, Group);

        Assert.InRange((await FetchAsync("a", 10, 1, limited)).ThrottleTimeMs, 1, int.MaxValue);
        Assert.Equal(0, (await FetchAsync("b", 10, 1, Client)).ThrottleTimeMs);
    }

    [Fact]
    public async Task Sessions_AreLimited()
    {
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path, "--StreamCoord:Shares:SessionsMax=1");
        await using KafkaClient client = await KafkaClient.ConnectAsync(silo.Kafka);

        foreach (
            (string member, ErrorCode error) in new[]
            {
                ("a", ErrorCode.None),
                ("b", ErrorCode.ShareSessionLimitReached),
                ("a", ErrorCode.None),
            }
        )
        {
            var request = new ShareFetchRequest { GroupId = Group, MemberId = member };
            Assert.Equal((short)error, (await client.AskAsync<ShareFetchRequest, ShareFetchResponse>(request, 1)).ErrorCode);
        }
    }

    [Fact]
    public async Task AnId_BelongsToOneKindOfGroup()
    {
        await PrepareAsync();
        var commit = new OffsetCommitRequest { GroupId = Group, Topics = [new() { Name = TopicName, Partitions = [new()] }] };

        Assert.Equal(ErrorCode.GroupIdNotFound, await CommitAsync());
        Assert.Equal(ErrorCode.None, await DeleteAsync());
        Assert.Equal(ErrorCode.None, await CommitAsync());
        Assert.Equal((short)ErrorCode.GroupIdNotFound, (await HeartbeatAsync(0)).ErrorCode);

        async Task<ErrorCode> CommitAsync() =>
            (ErrorCode)(await Client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(commit, 9)).Topics[0].Partitions[0].ErrorCode;
    }

    // Three batches of ten records.
    private async Task PrepareAsync()
    {
        for (int batch = 0; batch < 3; batch++)
        {
            await Client.ProduceAsync(Requests.Produce(TopicName, Requests.Batch([.. Enumerable.Repeat("job", 10)])));
        }
        _topicId = (await Client.AskAsync<MetadataRequest, MetadataResponse>(new() { Topics = [new() { Name = TopicName }] }, 12))
            .Topics[0]
            .TopicId;
        Assert.Equal(ErrorCode.None, await ResetAsync(0));
        await Poll.UntilAsync(async () => await ProgressAsync() == (0, 30));
    }

    private int NextEpoch(string member) => (_epochs[member] = _epochs.GetValueOrDefault(member) + 1) - 1;

    private Task<ShareFetchResponse> FetchAsync(string member, int count, sbyte mode, KafkaClient client)
    {
        var request = new ShareFetchRequest
        {
            GroupId = Group,
            MemberId = member,
            ShareSessionEpoch = NextEpoch(member),
            MaxWaitMs = 20_000,
            MaxRecords = count,
            BatchSize = 500,
            ShareAcquireMode = mode,
            Topics = [new() { TopicId = _topicId, Partitions = [new()] }],
        };
        return client.AskAsync<ShareFetchRequest, ShareFetchResponse>(request, 2);
    }

    private async Task<string> TakeAsync(string member, int count, sbyte mode = 1, KafkaClient? client = null)
    {
        ShareFetchResponse response = await FetchAsync(member, count, mode, client ?? Client);
        return response.ErrorCode != 0
            ? $"{(ErrorCode)response.ErrorCode}"
            : string.Join(
                ", ",
                response
                    .Responses[0]
                    .Partitions[0]
                    .AcquiredRecords.Select(range => $"{range.FirstOffset}-{range.LastOffset} d{range.DeliveryCount}")
            );
    }

    private async Task<ErrorCode> AnswerAsync(string member, string ranges, bool renews = false)
    {
        IEnumerable<ShareAcknowledgeRequest.AcknowledgementBatch> batches =
            from range in ranges.Split(' ')
            let numbers = range.Split(['-', ':', ','], StringSplitOptions.RemoveEmptyEntries).Select(long.Parse).ToArray()
            select new ShareAcknowledgeRequest.AcknowledgementBatch
            {
                FirstOffset = numbers[0],
                LastOffset = numbers[1],
                AcknowledgeTypes = [.. numbers[2..].Select(type => (sbyte)type)],
            };
        var request = new ShareAcknowledgeRequest
        {
            GroupId = Group,
            MemberId = member,
            ShareSessionEpoch = NextEpoch(member),
            IsRenewAck = renews,
            Topics = [new() { TopicId = _topicId, Partitions = [new() { AcknowledgementBatches = [.. batches] }] }],
        };
        return (ErrorCode)
            (await Client.AskAsync<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(request, 2)).Responses[0].Partitions[0].ErrorCode;
    }

    private Task<ShareGroupHeartbeatResponse> HeartbeatAsync(int epoch) =>
        Client.AskAsync<ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse>(
            new()
            {
                GroupId = Group,
                MemberId = "a",
                MemberEpoch = epoch,
                SubscribedTopicNames = epoch == 0 ? [TopicName] : null,
            },
            1
        );

    private async Task<ErrorCode> ResetAsync(long offset)
    {
        var request = new AlterShareGroupOffsetsRequest
        {
            GroupId = Group,
            Topics = [new() { TopicName = TopicName, Partitions = [new() { StartOffset = offset }] }],
        };
        return (ErrorCode)(await Client.AskAsync<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(request, 0)).ErrorCode;
    }

    private async Task<ErrorCode> DeleteAsync() =>
        (ErrorCode)
            (await Client.AskAsync<DeleteGroupsRequest, DeleteGroupsResponse>(new() { GroupsNames = [Group] }, 2)).Results[0].ErrorCode;

    private async Task<(long Start, long Lag)> ProgressAsync()
    {
        var request = new DescribeShareGroupOffsetsRequest
        {
            Groups = [new() { GroupId = Group, Topics = [new() { TopicName = TopicName, Partitions = [0] }] }],
        };
        var partition = (await Client.AskAsync<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(request, 1))
            .Groups[0]
            .Topics[0]
            .Partitions[0];
        return (partition.StartOffset, partition.Lag);
    }
}
