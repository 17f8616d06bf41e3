using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Client.Tests.Clusters;
using StreamCoord.Samples.Tests.Running;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

[assembly: AssemblyFixture(typeof(SiloFixture))]

namespace StreamCoord.Samples.Tests.Running;

/// <summary>A silo on free ports, in a temporary directory, for all samples; each has topics of its own.</summary>
public sealed class SiloFixture : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private IHost _host = null!;

    /// <summary>The silo.</summary>
    public SiloProcess Silo { get; private set; } = null!;

    /// <summary>A client connected to the silo.</summary>
    public StreamCoordClient Client => _host.Client();

    public async ValueTask InitializeAsync()
    {
        Silo = await SiloProcess.StartAsync(_directory.Path);
        _host = await ClientHost.StartAsync(Silo, _directory.Path);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await Silo.DisposeAsync();
        _directory.Dispose();
    }
}
