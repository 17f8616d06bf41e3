using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Kafka.Tests.Clients;

public sealed class SequencedAppendsTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly AppendReply Refused = AppendReply.Refused(ErrorCode.NotEnoughReplicas, "One is missing.");
    private static readonly AppendReply Gap = AppendReply.Refused(ErrorCode.OutOfOrderSequenceNumber, "The next one is 5.");

    private readonly SequencedAppends _appends = new();

    [Fact]
    public async Task AppendsAfterARefusedAppend_AreRetriedWithIt()
    {
        var first = new TaskCompletionSource<AppendReply>();
        Task<AppendReply> refused = _appends.FollowAsync(Partition, first.Task);
        Task<AppendReply> second = FollowAsync(Gap);
        Task<AppendReply> third = FollowAsync(Gap);
        Assert.Same(Gap, await _appends.FollowAsync(new TopicPartition("t", 1), Task.FromResult(Gap)));
        Assert.False(second.IsCompleted);

        first.SetResult(Refused);

        Assert.Equal([Refused, Refused, Refused], await Task.WhenAll(refused, second, third));
    }

    [Fact]
    public async Task GapAfterAnUnknownPartition_IsRetriedWithIt()
    {
        AppendReply unknown = await FollowAsync(AppendReply.Refused(ErrorCode.UnknownTopicOrPartition, "The topic is not loaded yet."));
        Assert.Same(unknown, await FollowAsync(Gap));
    }

    [Theory]
    [InlineData(ErrorCode.NotEnoughReplicas)]
    [InlineData(ErrorCode.PolicyViolation)]
    public async Task OnlyALaterBatchOfTheSameProducer_FollowsAnUnconfirmedOne(ErrorCode error)
    {
        var first = new SequenceMark(7, 0, 0);
        SequenceMark[] next = [first with { Sequence = 3 }, first, new(7, 1, 3), new(7, 1, 0), new(8, 0, 3), default];

        await _appends.FollowAsync(Partition, Task.FromResult(Refused with { Error = error }), first);
        Assert.Equal([true, false, true, false, false, false], next.Select(mark => _appends.FollowsUnconfirmed(Partition, mark)));

        await _appends.FollowAsync(Partition, Task.FromResult(Refused with { Error = ErrorCode.None }), first);
        Assert.False(_appends.FollowsUnconfirmed(Partition, next[0]));
    }

    [Fact]
    public async Task UnfilledGap_IsReported()
    {
        await FollowAsync(Refused);
        for (int i = 0; i < 4; i++)
        {
            Assert.Same(Refused, await FollowAsync(Gap));
        }
        Assert.Same(Gap, await FollowAsync(Gap));
        Assert.Same(Gap, await FollowAsync(Gap));
    }

    [Fact]
    public async Task GapAfterANonRetriableAppend_IsReported()
    {
        await FollowAsync(AppendReply.Refused(ErrorCode.MessageTooLarge, "It is too large."));
        Assert.Same(Gap, await FollowAsync(Gap));
    }

    private Task<AppendReply> FollowAsync(AppendReply reply) => _appends.FollowAsync(Partition, Task.FromResult(reply));
}
