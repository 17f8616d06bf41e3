using StreamCoord.TestSupport;
using StreamCoord.Threads;

namespace StreamCoord.Abstractions.Tests.Threads;

public sealed class FollowUpsTests
{
    [Fact]
    public void ACollectingThread_DelaysSends_AndLeavesLargeOnesToThePool()
    {
        const int SizeBytes = 300_000;
        for (int i = 0; i < 2; i++)
        {
            Task turn;
            using (FollowUps.Collect())
            {
                turn = FollowUps.AfterOthersAsync();
                Assert.Equal((false, true, false), (turn.IsCompleted, FollowUps.MaySend(SizeBytes), FollowUps.MaySend(SizeBytes)));
            }
            Assert.True(turn.IsCompleted && FollowUps.AfterOthersAsync().IsCompleted && FollowUps.MaySend(10 * SizeBytes));
        }
    }

    [Fact]
    public void Work_RunsInOrder_AtTheEndOfTheOutermostScope()
    {
        List<string> ran = [];
        using (FollowUps.Collect())
        {
            using (FollowUps.Collect())
            {
                FollowUps.Add(new Work(() => FollowUps.Add(new Work(() => ran.Add("added by the first")))));
            }
            FollowUps.Add(new Work(() => ran.Add("second")));
            Assert.Empty(ran);
        }

        Assert.Equal(["second", "added by the first"], ran);
    }

    [Fact]
    public async Task AfterAFailure_ThePoolRunsTheRest_AndLaterWork()
    {
        TaskCompletionSource rest = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource later = new(TaskCreationOptions.RunContinuationsAsynchronously);

        Assert.Throws<InvalidOperationException>(() =>
        {
            using FollowUps.Scope scope = FollowUps.Collect();
            FollowUps.Add(new Work(() => throw new InvalidOperationException()));
            FollowUps.Add(new Work(rest.SetResult));
        });
        FollowUps.Add(new Work(later.SetResult));

        await Task.WhenAll(rest.Task, later.Task).WaitAsync(RealTime.Limit(seconds: 60), TestContext.Current.CancellationToken);
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }
}
