using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamCoord.Log.Storage;
using StreamCoord.Server;

namespace StreamCoord.Testing;

/// <summary>The directories and ports of StreamCoord in one test cluster. They last until its last host is disposed. Thread-safe.</summary>
internal sealed class TestNodes(Func<int> countSilos, Action<StreamCoordSiloOptions>? configure)
{
    private const string FreePort = "127.0.0.1:0";

    // Guards all fields.
    private readonly Lock _lock = new();
    private readonly List<Host> _hosts = [];

    // The quorum's address of each node, from node 1. The first silos must know each other's before they start.
    private readonly List<string> _addresses = [];
    private string? _root;

    /// <param name="silo">The silo.</param>
    /// <param name="name">Orleans' name for it, which ends with its number from 0, or is "Primary" for the first.</param>
    public void AddTo(ISiloBuilder silo, string name)
    {
        int node = 1 + (int.TryParse(name.Split('_')[^1], CultureInfo.InvariantCulture, out int number) ? number : 0);
        int count = Math.Max(countSilos(), 1);
        Dictionary<string, string> settings = new()
        {
            ["NodeId"] = $"{node}",
            ["Kafka:Endpoint"] = FreePort,
            ["ZooKeeper:Endpoint"] = FreePort,
            ["Http:Endpoint"] = FreePort,
            ["Groups:InitialRebalanceDelayMs"] = "0",
        };
        bool isFirst;
        lock (_lock)
        {
            isFirst = _root is null;
            _root ??= Directory.CreateTempSubdirectory("streamcoord-").FullName;
            settings["DataDirectory"] = Path.Combine(_root, $"{node}");
            if (count > 1)
            {
                _addresses.AddRange(ChooseAddresses(Math.Max(count, node) - _addresses.Count));
                (settings["Cluster:Nodes"], settings["Cluster:Endpoint"]) = (string.Join(',', _addresses[..count]), _addresses[node - 1]);
            }
            else if (node > 1)
            {
                throw new InvalidOperationException("StreamCoord cannot grow from one silo. Start the test cluster with three.");
            }
        }
        silo.AddStreamCoord(options =>
        {
            foreach ((string key, string value) in settings)
            {
                options.Settings[key] = value;
            }
            // TestCluster starts the other silos only after this one.
            options.StartupWait = isFirst && name == Orleans.Runtime.Silo.PrimarySiloName ? TimeSpan.Zero : options.StartupWait;
            configure?.Invoke(options);
        });
        silo.Services.AddSingleton<IHostedService>(provider => Add(provider.GetRequiredService<StreamCoordStatus>()));
    }

    public void AddToClient(IServiceCollection services) => services.AddSingleton<IHostedService>(_ => Add(status: null));

    // All are bound at once, so that they differ.
    private static string[] ChooseAddresses(int count)
    {
        TcpListener[] probes = [.. Enumerable.Range(0, Math.Max(count, 0)).Select(_ => new TcpListener(IPAddress.Loopback, 0))];
        Array.ForEach(probes, probe => probe.Server.Bind(new IPEndPoint(IPAddress.Loopback, 0)));
        string[] addresses = Array.ConvertAll(probes, probe => $"{probe.Server.LocalEndPoint}");
        Array.ForEach(probes, probe => probe.Dispose());
        return addresses;
    }

    private Host Add(StreamCoordStatus? status)
    {
        lock (_lock)
        {
            _hosts.Add(new Host(this, status));
            return _hosts[^1];
        }
    }

    private Task WaitForAllAsync()
    {
        lock (_lock)
        {
            return Task.WhenAll(_hosts.Select(host => host.Status?.Ready).OfType<Task>());
        }
    }

    private void Remove(Host host)
    {
        lock (_lock)
        {
            if (_hosts.Remove(host) && _hosts.Count == 0 && _root is { } root)
            {
                _root = null;
                new PhysicalDisk().DeleteDirectory(root);
            }
        }
    }

    /// <summary>A silo, or the client. Only the client waits for the nodes, because a node may need silos that start later.</summary>
    private sealed class Host(TestNodes nodes, StreamCoordStatus? status) : IHostedService, IAsyncDisposable
    {
        private static readonly TimeSpan StopWait = TimeSpan.FromSeconds(30);

        public StreamCoordStatus? Status => status;

        public Task StartAsync(CancellationToken cancellationToken) =>
            status is null ? nodes.WaitForAllAsync().WaitAsync(cancellationToken) : Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        // A killed silo does not wait for its node, which still has the directory and the ports.
        public async ValueTask DisposeAsync()
        {
            await (status?.Stopped.WaitAsync(StopWait) ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            nodes.Remove(this);
        }
    }
}
