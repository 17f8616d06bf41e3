using StreamCoord.Grains.Replicas;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Tests the batching of partition notifications.</summary>
public sealed class NewsBatcherTests : IDisposable
{
    private readonly List<TaskCompletionSource> _calls = [];
    private readonly List<int> _counts = [];
    private readonly SemaphoreSlim _told = new(0);

    public void Dispose() => _told.Dispose();

    [Fact]
    public async Task UpdatesDuringInFlightCalls_AreSentTogether_AndCompleteWhenSent()
    {
        var lane = new NewsBatcher(NotifyAsync);
        List<Task> first = [];
        while (first.Count < 4)
        {
            first.Add(lane.NotifyAsync([Row(first.Count)]));
            await _told.WaitAsync(TestContext.Current.CancellationToken);
        }

        Task[] rest = [.. Enumerable.Range(4, 900).Select(i => lane.NotifyAsync([Row(i)]))];
        Assert.Equal(4, _calls.Count);
        _calls[0].SetResult();
        await _told.WaitAsync(TestContext.Current.CancellationToken);

        Assert.Equal([1, 1, 1, 1, 900], _counts);
        await Task.WhenAny(first);
        Assert.DoesNotContain(rest, told => told.IsCompleted);
        foreach (TaskCompletionSource call in _calls.Skip(1))
        {
            call.SetResult();
        }
        await Task.WhenAll([.. first, .. rest]);
    }

    private static LeadershipRow Row(int partition) =>
        new(
            TreePartition.TopicId,
            partition,
            new Assignment([new NodeId(1)], [], []),
            new LeaderEpoch(1),
            new NodeId(1),
            new InSyncSet([], 1)
        );

    private async Task NotifyAsync(IReadOnlyList<LeadershipNews> news)
    {
        var call = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_counts)
        {
            _counts.Add(news.Count);
            _calls.Add(call);
        }
        _told.Release();
        await call.Task;
    }
}
