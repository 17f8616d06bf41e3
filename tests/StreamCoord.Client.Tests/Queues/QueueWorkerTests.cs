using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Grains.Shares;
using StreamCoord.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Client.Tests.Queues;

/// <summary>Tests workers inside a silo that intercepts their calls.</summary>
public sealed class QueueWorkerTests : IAsyncLifetime
{
    private readonly InsideSilo _silo;

    // Runs after each call of a worker, before its response is sent.
    private Func<object?, Task> _beforeResponse = _ => Task.CompletedTask;

    public QueueWorkerTests() => _silo = new() { Configure = silo => silo.AddShares().AddIncomingGrainCallFilter(InterceptAsync) };

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => _silo.InitializeAsync();

    public ValueTask DisposeAsync() => _silo.DisposeAsync();

    [Fact]
    public async Task AJobThatArrivesAfterItsWorkerHasStopped_DoesNotCountAsDelivered()
    {
        await CreateWithJobAsync("job");
        using var stopping = new CancellationTokenSource();
        var nextCall = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _beforeResponse = async response =>
        {
            if (stopping.IsCancellationRequested)
            {
                nextCall.TrySetResult();
            }
            else if (response is TakeReply { Partitions.Count: > 0 })
            {
                await Task.WhenAll(stopping.CancelAsync(), nextCall.Task);
            }
        };

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Consume(stopping.Token).FirstAsync(Stop).AsTask());

        Assert.Equal(1, (await Consume(Stop).FirstAsync(Stop)).DeliveryCount);
    }

    [Fact]
    public async Task AJobOfADeletedTopic_DoesNotCompleteTheOneAtItsOffset()
    {
        await CreateWithJobAsync("old");
        await using IAsyncEnumerator<QueueJob> jobs = Consume(Stop).GetAsyncEnumerator(Stop);
        await jobs.MoveNextAsync();
        QueueJob old = jobs.Current;
        await _silo.Client.Topics.DeleteAsync("jobs", Stop);
        await CreateWithJobAsync("new");
        await jobs.MoveNextAsync().AsTask().WaitAsync(RealTime.Limit(seconds: 30), Stop);

        Assert.False(await old.CompleteAsync(Stop));
        Assert.True(await jobs.Current.CompleteAsync(Stop));
    }

    private IAsyncEnumerable<QueueJob> Consume(CancellationToken stop) => _silo.Client.Queue("jobs").ConsumeAsync("workers", null, stop);

    private async Task CreateWithJobAsync(string value)
    {
        await _silo.CreateTopicAsync("jobs");
        await using Producer producer = _silo.Client.CreateProducer();
        await producer.ProduceAsync("jobs", OutgoingRecord.Of(null, value), Stop);
    }

    private async Task InterceptAsync(IIncomingGrainCallContext context)
    {
        await context.Invoke();
        await (context.Grain is IQueueGrain ? _beforeResponse(context.Result) : Task.CompletedTask);
    }
}
