using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Processing.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

[assembly: AssemblyFixture(typeof(StreamCoordFixture))]

namespace StreamCoord.Processing.Tests.Clusters;

/// <summary>A StreamCoord silo process shared by all tests that do not disrupt it.</summary>
public sealed class StreamCoordFixture : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private SiloProcess _silo = null!;
    private IHost _host = null!;

    public StreamCoordClient Client => _host.Client();

    public string Gateway => _silo.Gateway;

    public HttpClient Http => _silo.Http;

    public string ClusterId { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloProcess.StartAsync(_directory.Path);
        ClusterId = await ClientHost.ClusterIdAsync(_silo);
        _host = await ClientHost.StartAsync(Gateway, ClusterId);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await _silo.DisposeAsync();
        _directory.Dispose();
    }

    /// <summary>Creates topics with the given partition count.</summary>
    public async Task CreateTopicsAsync(int partitions, params string[] names)
    {
        foreach (string name in names)
        {
            await Client.Topics.CreateAsync(name, partitions, cancellationToken: TestContext.Current.CancellationToken);
        }
    }
}
