using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests;

/// <summary>Tests briefly blocking appends.</summary>
public sealed class AppendGateTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    private readonly Guid _holder = Guid.NewGuid();

    [Fact]
    public async Task Appends_WaitWhileItIsClosed_AndContinueInTheirOrder()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Assert.True(harness.Gate.TryClose(_holder, Limit));
        Task<AppendReply>[] appends = [.. Enumerable.Range(0, 5).Select(i => harness.AppendAsync(harness.Record($"value {i}")))];
        await PassAsync(harness.Io.Appends);
        Assert.All(appends, append => Assert.False(append.IsCompleted));
        Assert.Equal(Offset.Zero, harness.Log.EndOffset);

        Assert.True(harness.Gate.Open(_holder));
        AppendReply[] replies = await Task.WhenAll(appends);
        Assert.Equal(Enumerable.Range(0, 5).Select(i => new Offset(i)), replies.Select(reply => reply.BaseOffset));
    }

    [Fact]
    public async Task AnAppendAfterItCloses_DoesNotJoinAGroupThatIsGathering()
    {
        using var threads = new IoThreadPool("append", 1);
        var gate = new AppendGate(new FakeTimeProvider());
        var clock = new WatchedClock();
        List<PendingAppend> written = [];
        PendingAppend[] appends = [.. Enumerable.Range(0, 3).Select(_ => new PendingAppend([], 1, RequiredAcks.All, -1, default))];
        AppendQueue queue = null!;
        queue = new AppendQueue(threads, clock, 1_000, 1_000, Write, gate);

        queue.TryEnqueue(appends[0]);
        await PassAsync(threads);

        Assert.Equal([appends[0]], written);
        Assert.True(gate.Open(_holder));
        await PassAsync(threads);
        Assert.Equal(appends, written);

        bool Write(List<PendingAppend> group)
        {
            written.AddRange(group);
            if (written.Count == 1)
            {
                queue.TryEnqueue(appends[1]);
                // The queue reads the clock once when this write ends, and again when it starts to gather the next group.
                clock.OnRead = () => clock.OnRead = CloseAndAppend;
            }
            return true;
        }

        void CloseAndAppend()
        {
            gate.TryClose(_holder, Limit);
            queue.TryEnqueue(appends[2]);
        }
    }

    [Fact]
    public async Task ItOpensByItself_AndSaysSoToItsHolder()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        Assert.True(harness.Gate.TryClose(_holder, Limit));
        Task<AppendReply> append = harness.AppendAsync(harness.Record("value"));
        await PassAsync(harness.Io.Appends);
        Assert.False(append.IsCompleted);

        harness.Time.Advance(Limit);
        Assert.Equal(ErrorCode.None, (await append).Error);
        Assert.False(harness.Gate.Open(_holder));
    }

    [Fact]
    public async Task ItHasOneHolder()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        var other = Guid.NewGuid();
        Assert.True(harness.Gate.TryClose(_holder, Limit));
        Assert.False(harness.Gate.TryClose(other, Limit));
        Assert.False(harness.Gate.Open(other));
        Assert.True(harness.Gate.Open(_holder));
        Assert.True(harness.Gate.TryClose(other, Limit));
        // The first holder's timeout does not apply to the second.
        harness.Time.Advance(Limit / 2);
        Assert.True(harness.Gate.Open(other));
    }

    [Fact]
    public async Task AClosedLogManager_LetsEverythingContinue()
    {
        LogHarness harness = await LogHarness.StartAsync();
        Assert.True(harness.Gate.TryClose(_holder, Limit));
        Task<AppendReply> append = harness.AppendAsync(harness.Record("value"));
        await harness.DisposeAsync();
        Assert.True((await append).Error is ErrorCode.None or ErrorCode.NotLeaderOrFollower);
        Assert.False(harness.Gate.TryClose(_holder, Limit));
    }

    // Waits for all work already queued on the append thread.
    private static async Task PassAsync(IoThreads threads)
    {
        await threads.RunAsync(() => { });
        await threads.RunAsync(() => { });
    }

    private sealed class WatchedClock : TimeProvider
    {
        /// <summary>Runs once, at the next reading.</summary>
        public Action? OnRead { get; set; }

        public override long GetTimestamp()
        {
            (Action? action, OnRead) = (OnRead, null);
            action?.Invoke();
            return 0;
        }
    }
}
