using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Gateway.ZooKeeper.Tests;

/// <summary>A shared silo with the ClickHouse Keeper extensions. Each test uses its own znodes.</summary>
public sealed class KeeperSilo : IAsyncLifetime
{
    /// <summary>The option that enables the extensions.</summary>
    public const string On = "--StreamCoord:ZooKeeper:KeeperExtensions=true";

    private readonly TemporaryDirectory _directory = new();

    public ITestSilo Silo { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Silo = await InProcessSilo.StartAsync(_directory.Path, On);

    public async ValueTask DisposeAsync()
    {
        await Silo.DisposeAsync();
        _directory.Dispose();
    }
}
