using System.Reflection;
using StreamCoord.Gateway.Kafka.Handlers;
using StreamCoord.Gateway.Kafka.Tests.Security;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Coordinator requests do not report an unreachable topic as missing.</summary>
public sealed class UnreachableTopicTests
{
    private readonly IGrainFactory _grains = DispatchProxy.Create<IGrainFactory, UnreachableTopics>();

    [Fact]
    public async Task OffsetCommit_GetsARetriableError()
    {
        await using var connection = new ConnectionHarness(
            new KafkaGatewayOptions(),
            new OffsetCommitHandler(_grains, topicIds: null!, Lookup())
        );
        var request = new OffsetCommitRequest { GroupId = "g", Topics = [new() { Name = "t", Partitions = [new()] }] };

        OffsetCommitResponse response = await connection.AskAsync<OffsetCommitRequest, OffsetCommitResponse>(request, 3);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)response.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task TxnOffsetCommit_GetsARetriableError()
    {
        await using var connection = new ConnectionHarness(
            new KafkaGatewayOptions(),
            new TxnOffsetCommitHandler(_grains, topicIds: null!, Lookup())
        );
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = "x",
            GroupId = "g",
            Topics = [new() { Name = "t", Partitions = [new()] }],
        };

        TxnOffsetCommitResponse response = await connection.AskAsync<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(request, 3);

        Assert.Equal(ErrorCode.CoordinatorNotAvailable, (ErrorCode)response.Topics[0].Partitions[0].ErrorCode);
    }

    [Fact]
    public async Task AddPartitionsToTxn_GetsARetriableError()
    {
        await using var connection = new ConnectionHarness(new KafkaGatewayOptions(), new AddPartitionsToTxnHandler(_grains, Lookup()));
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = "x",
            V3AndBelowTopics = [new() { Name = "t", Partitions = [0] }],
        };

        AddPartitionsToTxnResponse response = await connection.AskAsync<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(request, 3);

        Assert.Equal(
            ErrorCode.CoordinatorNotAvailable,
            (ErrorCode)response.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode
        );
    }

    [Fact]
    public async Task OnlyPartitionsThatAreNotCached_NeedTheTopicsGrain()
    {
        (TopicPartition cached, TopicPartition added) = (new("cached", 0), new("cached", 1));

        Assert.Equal([added], (await Lookup().FindMissingAsync([cached, added])).Keys);
    }

    private PartitionLookup Lookup() => new(new OnePartition(), _grains);

    private sealed class OnePartition : ITopicNames
    {
        public string? FindName(TopicId topicId) => null;

        public TopicId? FindId(string name) => null;

        public IReadOnlyCollection<string> List() => [];

        public TopicDescription? Describe(string name) =>
            name == "cached" ? new(name, default, [new(0, default, [], [])], 1, new Dictionary<string, string>()) : null;
    }

#pragma warning disable CA1852 // DispatchProxy subclasses this type.
    internal class UnreachableTopics : DispatchProxy
#pragma warning restore CA1852
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.ReturnType == typeof(IConsumerGroupGrain) ? Create<IConsumerGroupGrain, UnreachableTopics>()
            : targetMethod.ReturnType == typeof(Task<OffsetsReply>) ? Task.FromResult(OffsetsReply.Refused(ErrorCode.NotCoordinator, ""))
            : throw new TimeoutException();
    }
}
