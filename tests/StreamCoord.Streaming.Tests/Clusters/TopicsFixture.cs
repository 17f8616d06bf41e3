using Microsoft.Extensions.Hosting;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

[assembly: AssemblyFixture(typeof(TopicsFixture))]

namespace StreamCoord.Streaming.Tests.Clusters;

/// <summary>
/// A StreamCoord silo process and an application cluster, shared by all tests that do not disrupt them. Each test uses its own streams and
/// subscribers.
/// </summary>
public sealed class TopicsFixture : IAsyncLifetime
{
    /// <summary>The topic of the app's streams.</summary>
    public const string Topic = "shared";

    /// <summary>A topic that <see cref="ImplicitSubscriberGrain"/> subscribes to.</summary>
    public const string ImplicitTopic = "implied-0";

    private readonly TemporaryDirectory _directory = new();
    private IHost? _host;
    private AppCluster? _app;
    private int _names;

    public SiloProcess Silo { get; private set; } = null!;

    /// <summary>A standalone client of the StreamCoord silo.</summary>
    public StreamCoordClient Client => _host!.Client();

    /// <summary>The app's cluster, with two silos.</summary>
    internal AppCluster App => _app!;

    public string ClusterId { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        Silo = await SiloProcess.StartAsync(_directory.Path);
        ClusterId = await ClientHost.ClusterIdAsync(Silo);
        _host = await ClientHost.StartAsync(Silo.Gateway, ClusterId);
        _app = await StartAppAsync(options => (options.Topics[Topic], options.Topics[ImplicitTopic]) = (3, 2), silos: 2);
    }

    public async ValueTask DisposeAsync()
    {
        if (_app is not null)
        {
            await _app.DisposeAsync();
        }
        if (_host is not null)
        {
            await _host.StopAsync();
            _host.Dispose();
        }
        await Silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Starts a separate application cluster, for tests that need custom options or stop silos.</summary>
    internal Task<AppCluster> StartAppAsync(Action<StreamCoordStreamOptions> configure, short silos = 1)
    {
        string group = NewName("group");
        return AppCluster.StartAsync(Silo.Gateway, ClusterId, options => Configure(options, group, configure), silos);
    }

    /// <summary>Starts an application cluster that subscribes to znode changes.</summary>
    internal Task<AppCluster> StartWatchingAsync(short silos, params string[] paths) =>
        AppCluster.StartAsync(Silo.Gateway, ClusterId, options => options.Topics[Topic] = 3, silos, paths: paths);

    /// <summary>Waits until a group has committed an offset of its only partition.</summary>
    internal Task CommittedAsync(string group, long offset) =>
        Poll.UntilAsync(
            async () => await Client.Groups.ListOffsetsAsync(group) is [var only] && only.Offset.Value == offset,
            limit: ConsumerReads.Limit
        );

    private static void Configure(StreamCoordStreamOptions options, string group, Action<StreamCoordStreamOptions> configure)
    {
        options.GroupId = group;
        configure(options);
    }

    /// <summary>A name that no other test has.</summary>
    public string NewName(string kind = "name") => $"{kind}-{Interlocked.Increment(ref _names)}";
}
