using System.Net;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Machine;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Servers of Debian's ZooKeeper. Owns their processes.</summary>
internal sealed class ZooKeeperEnsemble : IDisposable
{
    private readonly ServerProcess[] _servers;

    public ZooKeeperEnsemble(int count)
    {
        IEnumerable<string> members = QuorumAddresses
            .ChoosePorts(2 * count)
            .Chunk(2)
            .Select((ports, i) => $"server.{i + 1}=127.0.0.1:{ports[0]}:{ports[1]}");
        string start = $$"""
            printf '%s\n' dataDir={data} clientPort={port} clientPortAddress=127.0.0.1 maxClientCnxns=0 admin.enableServer=false \
                initLimit=10 syncLimit=5 {{string.Join(' ', members)}} >{data}/zoo.cfg
            exec java -Xmx1g -cp /usr/share/java/zookeeper.jar org.apache.zookeeper.server.quorum.QuorumPeerMain {data}/zoo.cfg
            """;
        _servers = [.. Enumerable.Range(1, count).Select(id => new ServerProcess($"echo {id} >{{data}}/myid; {start}", "ZooKeeper"))];
    }

    public async Task<Contender> StartAsync(string name)
    {
        Array.ForEach(_servers, server => server.Start(endpoint => Reports(endpoint, "")));
        await Poll.UntilAsync(() => _servers.All(server => Reports(server.Endpoint, "Mode: ")));
        return new Contender(name, [.. _servers.SelectMany(server => server.Tree.Ids())], _servers.Length)
        {
            ZooKeeper = LeaderFirst(_servers.Select(server => server.Endpoint)),
            MakeFollowerAsync =
                _servers.Length == 1
                    ? null
                    : () => Task.FromResult(_servers.First(server => Reports(server.Endpoint, "Mode: follower")).Tree.Ids()[^1]),
        };
    }

    /// <summary>Orders the endpoints of ZooKeeper servers or silos.</summary>
    public static string[] LeaderFirst(IEnumerable<string> endpoints) => [.. endpoints.OrderBy(each => !Reports(each, "Mode: leader"))];

    public void Dispose() => Array.ForEach(_servers, server => server.Dispose());

    private static bool Reports(string endpoint, string text)
    {
        using var client = new TcpClient(AddressFamily.InterNetwork) { ReceiveTimeout = 5_000 };
        client.Connect(IPEndPoint.Parse(endpoint));
        client.GetStream().Write("srvr"u8);
        using var reader = new StreamReader(client.GetStream());
        return reader.ReadToEnd().Contains(text, StringComparison.Ordinal);
    }
}
