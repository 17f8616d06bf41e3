using StreamCoord.Gateway.Kafka.Tests.Client;
using StreamCoord.Protocol.Kafka.Messages;
using FetchRequest = StreamCoord.Protocol.Kafka.Messages.FetchRequest;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Tests requests that use a topic id, with or without a name, including for internal topics.</summary>
public sealed class TopicIdentityTests(SiloFixture fixture) : TopicTests(fixture)
{
    private const string Offsets = "__consumer_offsets";

    [Theory]
    [InlineData(12, "")]
    [InlineData(13, "")]
    [InlineData(13, null)]
    [InlineData(13, "another")]
    public async Task Metadata_ByIdentity_WhateverNameIsBesideIt_ReportsTheTopic(short version, string? name)
    {
        Guid topicId = (await FindAsync(TopicName, default, 12)).TopicId;
        MetadataResponse.MetadataResponseTopic found = await FindAsync(name, topicId, version);
        Assert.Equal((0, TopicName, topicId, 1), (found.ErrorCode, found.Name, found.TopicId, found.Partitions.Count));
    }

    [Fact]
    public async Task OffsetDelete_NamesTheTopicsAndPartitionsThatDoNotExist()
    {
        string group = $"group-of-{TopicName}";
        await CommitAsync(group);
        var request = new OffsetDeleteRequest
        {
            GroupId = group,
            Topics =
            [
                new() { Name = TopicName, Partitions = [new(), new() { PartitionIndex = 7 }] },
                new() { Name = $"no-{TopicName}", Partitions = [new()] },
            ],
        };

        OffsetDeleteResponse response = await Client.AskAsync<OffsetDeleteRequest, OffsetDeleteResponse>(request, 0);

        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownTopicOrPartition, ErrorCode.UnknownTopicOrPartition],
            response.Topics.SelectMany(topic => topic.Partitions).Select(partition => (ErrorCode)partition.ErrorCode)
        );
    }

    [Fact]
    public async Task Delete_NamesATopicOnce()
    {
        Guid topicId = (await FindAsync(TopicName, default, 12)).TopicId;
        Assert.Equal(ErrorCode.InvalidRequest, await DeleteAsync(TopicName, topicId));
        Assert.Equal(ErrorCode.InvalidRequest, await DeleteAsync(null, default));
        Assert.Equal(0, (await FindAsync(TopicName, default, 12)).ErrorCode);
        Assert.Equal(ErrorCode.None, await DeleteAsync("", topicId));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(12)]
    [InlineData(13)]
    [InlineData(18)]
    public async Task OffsetsTopic_IsReadable_InEveryVersionOfFetch(short version)
    {
        string group = $"group-of-{TopicName}";
        await CommitAsync(group);
        MetadataResponse.MetadataResponseTopic topic = await FindAsync(Offsets, default, 12);
        Assert.True(topic.IsInternal);
        Assert.Equal(Offsets, (await FindAsync(null, topic.TopicId, 12)).Name);
        FetchRequest request = Requests.Fetch(version < 13 ? Offsets : "", 0);
        request.Topics[0].TopicId = version < 13 ? default : topic.TopicId;
        request.Topics[0].Partitions[0].Partition = Groups.CoordinatorTopics.PartitionOf(group, topic.Partitions.Count);
        FetchResponse response = await Client.AskAsync<FetchRequest, FetchResponse>(request, version);
        FetchResponse.PartitionData read = response.Responses.Single().Partitions.Single();
        Assert.Equal(0, read.ErrorCode);
        Assert.NotEqual(0, read.Records!.Value.Length);
    }

    private async Task CommitAsync(string group)
    {
        var request = new OffsetCommitRequest
        {
            GroupId = group,
            GenerationIdOrMemberEpoch = -1,
            Topics =
            [
                new OffsetCommitRequest.OffsetCommitRequestTopic
                {
                    Name = TopicName,
                    Partitions = [new OffsetCommitRequest.OffsetCommitRequestPartition { CommittedOffset = 1 }],
                },
            ],
        };
        OffsetCommitResponse response = await Client.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(request, 8);
        Assert.Equal(0, response.Topics.Single().Partitions.Single().ErrorCode);
    }

    private async Task<MetadataResponse.MetadataResponseTopic> FindAsync(string? name, Guid topicId, short version)
    {
        var request = new MetadataRequest
        {
            Topics = [new MetadataRequest.MetadataRequestTopic { Name = name, TopicId = topicId }],
            AllowAutoTopicCreation = false,
        };
        return (await Client.AskAsync<MetadataRequest, MetadataResponse>(request, version)).Topics.Single();
    }

    private async Task<ErrorCode> DeleteAsync(string? name, Guid topicId)
    {
        var request = new DeleteTopicsRequest { Topics = [new DeleteTopicsRequest.DeleteTopicState { Name = name, TopicId = topicId }] };
        return (ErrorCode)(await Client.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(request, 6)).Responses.Single().ErrorCode;
    }
}
