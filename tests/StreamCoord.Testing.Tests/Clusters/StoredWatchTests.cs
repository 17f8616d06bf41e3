using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

#pragma warning disable xUnit1051 // Apps make most of these calls without a token.

namespace StreamCoord.Testing.Tests.Clusters;

/// <summary>What happens to a watch whose observer fails for a long time.</summary>
public sealed class StoredWatchTests : IAsyncLifetime, IZNodeWatcher
{
    private readonly TestClock _clock = new();
    private readonly ConcurrentQueue<ZNodeEvent> _events = new();
    private StreamCoordServer _server = null!;
    private volatile bool _throws = true;
    private volatile bool _isGone;
    private volatile bool _wasCalled;

    private IGrainFactory Grains => _server.Services.GetRequiredService<IGrainFactory>();

    private IZNode Color => Grains.GetGrain<IZNode>("/color");

    public async ValueTask InitializeAsync()
    {
        _server = await new StreamCoordServerBuilder()
            .WithClock(_clock)
            .WithSetting("ZNodes:HistoryBytes", "65536")
            .WithSetting("ZNodes:CheckpointBytes", "65536")
            .WithSetting("Log:CompactionIntervalMs", "100")
            .StartAsync();
        await Color.Watch(Grains.CreateObjectReference<IZNodeWatcher>(this));
        await Color.Create();
        await Poll.UntilAsync(() => _wasCalled);
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    Task IZNodeWatcher.OnChange(ZNodeEvent change)
    {
        _wasCalled = true;
        _events.Enqueue(_throws ? throw new InvalidOperationException("The shop is closed.") : change);
        return Task.CompletedTask;
    }

    Task IZNodeWatcher.Ping() => _isGone ? throw new TimeoutException() : Task.CompletedTask;

    [Fact]
    public async Task AWatcherThatTheLogHasLeftBehind_IsToldSo_AndContinues()
    {
        await Task.WhenAll(Enumerable.Range(0, 1_100).Select(_ => Color.Set("blue")));
        Zxid last = (await Color.Get()).Stat.Mzxid;
        await Poll.UntilAsync(async () =>
        {
            _clock.Advance(TimeSpan.FromMinutes(1));
            await Color.Set(new byte[30_000]);
            IAsyncEnumerable<WatchEvent> history = _server
                .Services.GetRequiredService<ICoordination>()
                .ReadHistoryAsync(ZNodeCaller.Service, "/color", WatchKinds.Data, new Zxid(last.Value - 1), default);
            return await Record.ExceptionAsync(async () => await history.CountAsync()) is HistoryGoneException;
        });

        _throws = false;
        _clock.Advance(TimeSpan.FromMinutes(1));

        await Poll.UntilAsync(() => _events.Any(change => change is { Kind: ZNodeEventKind.Missed, Path: "/color" }));
        await Color.Delete();
        await Poll.UntilAsync(() => _events.Last().Kind == ZNodeEventKind.Deleted);
    }

    [Fact]
    public async Task AFailingWatcher_IsAProblem_WhoseCommandRemovesIt()
    {
        using var http = new HttpClient { BaseAddress = _server.HttpAddress };
        _clock.Advance(TimeSpan.FromMinutes(3));

        JsonNode? problem = await Poll.ForAsync(FindProblemAsync, found => found is not null);

        Assert.Contains("/color keeps failing: The shop is closed.", (string?)problem!["message"], StringComparison.Ordinal);
        await Grains.GetGrain<IZNode>(((string)problem["command"]!).Split("znodes delete ")[1]).Delete();
        await Poll.UntilAsync(async () => await FindProblemAsync() is null);

        async Task<JsonNode?> FindProblemAsync() =>
            JsonNode.Parse(await http.GetStringAsync("/v1/overview"))!["problems"]!
                .AsArray()
                .FirstOrDefault(each => (string?)each!["kind"] == "watcher-failing");
    }

    [Fact]
    public async Task TheWatchOfAnObserverThatHasGone_EndsAfterAnHour()
    {
        _isGone = true;
        long start = _clock.GetTimestamp();

        await Poll.UntilAsync(async () =>
        {
            _clock.Advance(TimeSpan.FromMinutes(1));
            return await Grains.GetGrain<IZNode>("/streamcoord/watchers").GetChildren() is [];
        });

        Assert.InRange(_clock.GetElapsedTime(start), TimeSpan.FromMinutes(59), TimeSpan.MaxValue);
    }
}
