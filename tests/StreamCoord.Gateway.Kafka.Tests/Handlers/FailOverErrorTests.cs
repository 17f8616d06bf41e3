using System.Reflection;
using StreamCoord.Gateway.Kafka.Handlers;
using StreamCoord.Gateway.Kafka.Tests.Security;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Tests.Handlers;

/// <summary>Tests what clients are told while a leader changes.</summary>
public sealed class FailOverErrorTests
{
    private static readonly TopicReply HandingOver = TopicReply.Refused(
        ErrorCode.KafkaStorageError,
        "The leadership is being handed over."
    );
    private static readonly TopicReply Done = new(ErrorCode.None, null, null);

    // Its elapsed time is always 0, so that a busy machine cannot reach the deadline.
    private readonly TopicChanges _changes = new(grains: null!, new FrozenTime());

    [Fact]
    public async Task ATopicsChange_IsRepeated_UntilTheNewLeaderTakesIt()
    {
        var attempts = new Queue<Func<TopicReply>>([() => HandingOver, () => throw new SiloUnavailableException("Offline."), () => Done]);

        Assert.Equal((Done, true), await _changes.ChangeAsync(() => Task.FromResult(attempts.Dequeue()()), timeoutMs: 30_000));
    }

    [Fact]
    public async Task AChange_IsNotRepeated_AfterATimeout_OrIfTheClientCannotWait()
    {
        (TopicReply reply, bool wasRepeated) = await _changes.ChangeAsync(() => throw new TimeoutException("Late.\n at Trace()"), 30_000);

        Assert.Equal((ErrorCode.RequestTimedOut, false), (reply.Error, wasRepeated));
        Assert.EndsWith("Late.", reply.Message, StringComparison.Ordinal);
        Assert.Equal((HandingOver, false), await _changes.ChangeAsync(() => Task.FromResult(HandingOver), timeoutMs: 0));
    }

    [Fact]
    public void AnOlderClient_GetsOnlyCodesThatItKnows()
    {
        Assert.Equal(ErrorCode.LeaderNotAvailable, OlderErrors.OfListOffsets(ErrorCode.OffsetNotAvailable, 4));
        Assert.Equal(ErrorCode.OffsetNotAvailable, OlderErrors.OfListOffsets(ErrorCode.OffsetNotAvailable, 5));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, OlderErrors.OfFetch(ErrorCode.OffsetNotAvailable, 10));
        Assert.Equal(ErrorCode.OffsetNotAvailable, OlderErrors.OfFetch(ErrorCode.OffsetNotAvailable, 11));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, OlderErrors.OfFetch(ErrorCode.KafkaStorageError, 5));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, OlderErrors.OfProduce(ErrorCode.KafkaStorageError, 3));
        Assert.Equal(ErrorCode.KafkaStorageError, OlderErrors.OfProduce(ErrorCode.KafkaStorageError, 4));
    }

    [Theory]
    [InlineData(ErrorCode.NotCoordinator)]
    [InlineData(ErrorCode.CoordinatorNotAvailable)]
    public async Task AnOffsetFetch_GetsAnErrorThatLibrdkafkaRetries(ErrorCode cause)
    {
        var handler = new OffsetFetchHandler(MovingCoordinator.Create<IGrainFactory>(cause), topicIds: null!);
        await using var connection = new ConnectionHarness(new KafkaGatewayOptions(), handler);
        var request = new OffsetFetchRequest { GroupId = "g", Groups = [new() { GroupId = "g" }] };

        OffsetFetchResponse single = await connection.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(request, 7);
        OffsetFetchResponse batched = await connection.AskAsync<OffsetFetchRequest, OffsetFetchResponse>(request, 9);

        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (ErrorCode)single.ErrorCode);
        Assert.Equal(ErrorCode.CoordinatorLoadInProgress, (ErrorCode)Assert.Single(batched.Groups).ErrorCode);
    }

#pragma warning disable CA1852 // DispatchProxy subclasses this type.
    internal class MovingCoordinator : DispatchProxy
#pragma warning restore CA1852
    {
        private ErrorCode _error;

        public static T Create<T>(ErrorCode error)
            where T : class
        {
            T proxy = Create<T, MovingCoordinator>();
            ((MovingCoordinator)(object)proxy)._error = error;
            return proxy;
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.ReturnType == typeof(IConsumerGroupGrain)
                ? Create<IConsumerGroupGrain>(_error)
                : Task.FromResult(new FetchOffsetsReply(_error, "The coordinator moves.", []));
    }

    private sealed class FrozenTime : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
