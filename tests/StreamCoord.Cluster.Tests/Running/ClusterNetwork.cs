using System.Net.NetworkInformation;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// One network namespace per silo, plus a router namespace that connects the silos, clients and database. Clients and database stay in the
/// test's namespace, each with its own address. Traffic can be silently dropped in either direction. Requires root. Cleans up when
/// disposed, and removes the leftovers of killed runs at startup. Thread-safe.
/// </summary>
internal sealed class ClusterNetwork : IAsyncDisposable
{
    /// <summary>The database's host number. Silos use their node numbers.</summary>
    public const int Database = 253;

    /// <summary>The host number of all clients.</summary>
    public const int Clients = 254;

    private const int Router = 200;
    private const int NetworksMax = 64 * 256;
    private const string NamePrefix = "streamcoord-";
    private const string NamespaceFolder = "/run/netns";

    /// <summary>Reverse path filtering is off, so that cutting one direction does not block the other.</summary>
    private static readonly string[] RouterSettings =
    [
        "net/ipv4/ip_forward=1",
        "net/ipv4/conf/all/rp_filter=0",
        "net/ipv4/conf/default/rp_filter=0",
    ];

    private static int _made;

    private readonly string _name;
    private readonly string _prefix;
    private int _rules = 1_000;

    private ClusterNetwork(string name, string prefix) => (_name, _prefix) = (name, prefix);

    private string RouterName => $"{_name}-router";

    /// <summary>Creates a network without silos. Reports the problem and returns null if the process lacks permission.</summary>
    public static async Task<ClusterNetwork?> TryCreateAsync()
    {
        await RemoveLeftoversAsync();
        int number = Interlocked.Increment(ref _made);
        var network = new ClusterNetwork(
            FormattableString.Invariant($"{NamePrefix}{Environment.ProcessId}-{number}"),
            FindFreePrefix(Environment.ProcessId * 7 + number)
        );
        if (await network.TryMakeRouterAsync(FormattableString.Invariant($"sc{Environment.ProcessId}n{number}")) is { } problem)
        {
            await network.DisposeAsync();
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"NO NETWORK CUTS: this process may not make network namespaces, so the network stays whole. {problem}"
            );
            return null;
        }
        return network;
    }

    public string AddressOf(int place) => FormattableString.Invariant($"{_prefix}.{place}");

    /// <summary>Where a silo runs.</summary>
    public SiloPlace PlaceOf(int node) => new(AddressOf(node), ["nsenter", $"--net={NamespaceFolder}/{NameOf(node)}", "--"]);

    /// <summary>Creates a silo's namespace.</summary>
    public async Task AddAsync(int node)
    {
        await SystemTool.RunAsync("ip", "netns", "add", NameOf(node));
        await RunBatchAsync(
            NameOf(node),
            [
                "link set lo up",
                $"link add eth0 type veth peer name silo{node} netns {RouterName}",
                $"address add {AddressOf(node)}/32 dev eth0",
                "link set eth0 up",
                $"route add {AddressOf(Router)}/32 dev eth0",
                $"route add default via {AddressOf(Router)}",
            ]
        );
        await RunBatchAsync(
            RouterName,
            [
                $"link set silo{node} up",
                $"address add {AddressOf(Router)}/32 dev silo{node}",
                $"route add {AddressOf(node)}/32 dev silo{node}",
            ]
        );
    }

    /// <summary>Drops all traffic on the given directed links. Returns a function that restores them.</summary>
    public async Task<Func<Task>> CutAsync(IReadOnlyCollection<(int From, int To)> ways)
    {
        int priority = Interlocked.Increment(ref _rules);
        string[] rules =
        [
            .. ways.Select(way =>
                FormattableString.Invariant($"from {AddressOf(way.From)} to {AddressOf(way.To)} priority {priority} blackhole")
            ),
        ];
        await RunBatchAsync(RouterName, rules.Select(rule => $"rule add {rule}"));
        return () => RunBatchAsync(RouterName, rules.Select(rule => $"rule del {rule}"));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (string made in FindNamespaces(_name))
        {
            await RemoveAsync(made);
        }
    }

    private static Task RunBatchAsync(string inNamespace, IEnumerable<string> commands) =>
        SystemTool.RunWithInputAsync(string.Join('\n', commands), "ip", "-netns", inNamespace, "-batch", "-");

    private string NameOf(int node) => FormattableString.Invariant($"{_name}-{node}");

    private async Task<string?> TryMakeRouterAsync(string device)
    {
        if (await SystemTool.TryRunAsync("ip", "netns", "add", RouterName) is { } problem)
        {
            return problem;
        }
        string settings = string.Join(
            "; ",
            RouterSettings.Select(setting => $"echo {setting.Split('=')[1]} > /proc/sys/{setting.Split('=')[0]}")
        );
        return await SystemTool.TryRunAsync("ip", "netns", "exec", RouterName, "sh", "-e", "-c", settings) ?? await TryJoinAsync(device);
    }

    // Connects the test's own namespace to the router.
    private async Task<string?> TryJoinAsync(string device)
    {
        if (
            await SystemTool.TryRunAsync("ip", "link", "add", device, "type", "veth", "peer", "name", "tests", "netns", RouterName) is
            { } problem
        )
        {
            return problem;
        }
        await RunBatchAsync(
            RouterName,
            [
                "link set lo up",
                "link set tests up",
                $"address add {AddressOf(Router)}/32 dev tests",
                $"route add {AddressOf(Clients)}/32 dev tests",
                $"route add {AddressOf(Database)}/32 dev tests",
            ]
        );
        string[] here =
        [
            $"address add {AddressOf(Clients)}/32 dev {device}",
            $"address add {AddressOf(Database)}/32 dev {device}",
            $"link set {device} up",
            $"route add {AddressOf(Router)}/32 dev {device}",
            $"route add {AddressOf(0)}/24 via {AddressOf(Router)} src {AddressOf(Clients)}",
        ];
        await SystemTool.RunWithInputAsync(string.Join('\n', here), "ip", "-batch", "-");
        return null;
    }

    // Picks the first prefix that no local interface uses, so that concurrent test runs do not collide.
    private static string FindFreePrefix(int first)
    {
        // The kernel removes the last test's device in the background. GetAllNetworkInterfaces can throw if one vanishes during the call.
        HashSet<string> taken = [.. IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Select(one => $"{one.Address}")];
        return Enumerable
            .Range(first, NetworksMax)
            .Select(i => FormattableString.Invariant($"10.{64 + i / 256 % 64}.{i % 256}"))
            .First(prefix => !taken.Any(address => address.StartsWith($"{prefix}.", StringComparison.Ordinal)));
    }

    private static string[] FindNamespaces(string prefix) =>
        Directory.Exists(NamespaceFolder)
            ? [.. Directory.GetFiles(NamespaceFolder, $"{prefix}-*").Select(path => Path.GetFileName(path))]
            : [];

    private static async Task RemoveLeftoversAsync()
    {
        foreach (string left in FindNamespaces(NamePrefix.TrimEnd('-')))
        {
            if (!Directory.Exists($"/proc/{left.Split('-')[1]}"))
            {
                await RemoveAsync(left);
            }
        }
    }

    // Also kills the namespace's processes and removes its devices.
    private static async Task RemoveAsync(string name)
    {
        await SystemTool.TryRunAsync("sh", "-c", $"for process in $(ip netns pids {name}); do kill -9 $process; done");
        await SystemTool.TryRunAsync("ip", "netns", "delete", name);
    }
}
