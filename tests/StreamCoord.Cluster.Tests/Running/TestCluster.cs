using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using StreamCoord.Cluster.Tests.Faults;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>Three silos with their own quorum or database. Owns their processes and directories. Thread-safe.</summary>
internal sealed class TestCluster : IAsyncDisposable
{
    public const int NodeCount = 3;
    public static readonly TimeSpan WholeLimit = RealTime.Limit(seconds: 60);

    /// <summary>The topic id of <c>__znodes</c> in every cluster.</summary>
    public const string TreeTopicId = "5a6e6f64657340008000000000000001";

    /// <summary>The request timeout, after which clients try another silo.</summary>
    private static readonly TimeSpan RequestLimit = TimeSpan.FromSeconds(3);

    /// <summary>Most tests must know who leads, so they run without the balancer. Where it is on, it reacts in seconds.</summary>
    private static readonly string[] BalanceOptions =
    [
        "--StreamCoord:Balance:Mode=Off",
        "--StreamCoord:Topics:LeaderBalanceIntervalMs=0",
        "--StreamCoord:Balance:IntervalMs=2000",
        "--StreamCoord:Balance:HealAfterMs=5000",
        "--StreamCoord:Balance:DiskPercentMax=100",
    ];

    private readonly TemporaryDirectory _directory;
    private readonly string _clockLibrary;
    private readonly string[] _options;
    private volatile ClusterNode[] _nodes;
    private string? _clusterId;

    private TestCluster(ITestStore store, ClusterNetwork? network, TemporaryDirectory directory, string clockLibrary, string[] options)
    {
        (Store, Network, _directory, _clockLibrary, _options) = (store, network, directory, clockLibrary, options);
        _nodes = [.. Enumerable.Range(1, NodeCount).Select(CreateNode)];
    }

    /// <summary>The store that <c>STREAMCOORD_TEST_STORE</c> selects for all tests that can use either; null if it is not set.</summary>
    public static StoreKind? SelectedStore =>
        Environment.GetEnvironmentVariable("STREAMCOORD_TEST_STORE") is { Length: > 0 } name
            ? Enum.Parse<StoreKind>(name, ignoreCase: true)
            : null;

    public ITestStore Store { get; }

    public StoreKind Kind => Store is TestQuorum ? StoreKind.Quorum : StoreKind.PostgreSql;

    /// <summary>The network between the silos' namespaces, the clients and the database. Null if all use the loopback address.</summary>
    public ClusterNetwork? Network { get; }

    /// <summary>The nodes that are expected to serve.</summary>
    public IReadOnlyList<ClusterNode> Nodes => _nodes;

    /// <summary>The number of voters that a whole quorum has.</summary>
    public int VoterCount { get; set; } = NodeCount;

    /// <summary>The tier that the silos share. Those of another build are started without it.</summary>
    public string TierDirectory => _directory.Combine("tier");

    public TestDatabase Database => (TestDatabase)Store;

    public TestQuorum Quorum => (TestQuorum)Store;

    /// <summary>True from when the store is replaced by an older or an empty one until it is recovered.</summary>
    public bool IsStoreLost { get; set; }

    /// <summary>Starts the three silos at once on a new store and waits until they serve.</summary>
    public static Task<TestCluster> StartAsync(PostgreSqlServer server, StoreKind kind, params string[] options) =>
        StartAsync(server, kind, null, null, options);

    /// <summary>Starts a cluster with another build of the silo.</summary>
    public static Task<TestCluster> StartBuildAsync(PostgreSqlServer server, StoreKind kind, string build) =>
        StartAsync(server, kind, null, build, []);

    /// <summary>Starts a cluster with a partitionable network, if the process has permission to create one.</summary>
    public static async Task<TestCluster> StartWithNetworkAsync(PostgreSqlServer server, StoreKind kind, params string[] options)
    {
        ClusterNetwork? network = await ClusterNetwork.TryCreateAsync();
        if (network is not null)
        {
            await Task.WhenAll(Enumerable.Range(1, NodeCount).Select(network.AddAsync));
        }
        return await StartAsync(server, kind, network, null, options);
    }

    public ClusterNode Node(int number) => Nodes.Single(node => node.Number == number);

    public void StartAll()
    {
        foreach (ClusterNode node in Nodes)
        {
            node.Start();
        }
    }

    /// <summary>Starts an additional node.</summary>
    public ClusterNode Add(int number)
    {
        ClusterNode node = CreateNode(number);
        node.Start();
        _nodes = [.. _nodes, node];
        return node;
    }

    /// <summary>Stops a node permanently.</summary>
    public async Task RemoveAsync(ClusterNode node)
    {
        _nodes = [.. _nodes.Where(other => other != node)];
        await node.TerminateAsync();
        await node.DisposeAsync();
    }

    public Task KillAllAsync() => Task.WhenAll(Nodes.Select(node => node.KillAsync()));

    /// <summary>Waits until every silo is ready and every partition has a leader and all replicas in sync.</summary>
    public async Task AwaitWholeAsync(TimeSpan? limit = null) =>
        await Poll.ForAsync(FindWhatIsMissingAsync, missing => missing is null, limit ?? WholeLimit, text: "the cluster is whole");

    /// <summary>Waits until a silo reports that it is safe to stop another one.</summary>
    public static Task AwaitInSyncAsync(ClusterNode node) => AwaitAnswerAsync(node, "/health/in-sync", "");

    /// <summary>Waits until a silo's response matches a regular expression.</summary>
    public static async Task AwaitAnswerAsync(ClusterNode node, string path, string expected) =>
        await Poll.ForAsync(
            () => SendAsync(node, HttpMethod.Get, path),
            answer => answer is { Status: HttpStatusCode.OK } && Regex.IsMatch(answer.Body, expected),
            WholeLimit,
            text: $"{path} of node {node.Number} succeeds and matches '{expected}'"
        );

    /// <summary>Waits until a silo lists this one problem or none, besides the ports that the tests leave open.</summary>
    public static Task AwaitOwnProblemAsync(ClusterNode node, string? beginning) =>
        AwaitAnswerAsync(
            node,
            "/health/problems?scope=silo",
            $"^Authorization is on, but [^\n]*{(beginning is null ? "" : $"\n{beginning}[^\n]*")}$"
        );

    /// <summary>Waits until the ZooKeeper server list contains exactly these silos, running or not.</summary>
    public async Task AwaitServerListAsync()
    {
        string[] expected =
        [
            .. Nodes
                .OrderBy(node => node.Number)
                .Select(node => $"server.{node.Number}={node.ZooKeeper!.Split(':')[0]}:2888:3888:participant"),
        ];
        await Poll.ForAsync(
            () => SendUntilAsync(HttpMethod.Get, "/v1/znodes/zookeeper/config", null, HttpStatusCode.OK),
            answer => answer.Json.GetProperty("text").GetString()!.Split('\n').SkipLast(1).SequenceEqual(expected),
            WholeLimit
        );
    }

    /// <summary>
    /// Sends a request to one silo. Returns null, meaning an unknown outcome, if the silo is not serving or the request times out.
    /// </summary>
    public static async Task<HttpAnswer?> SendAsync(
        ClusterNode node,
        HttpMethod method,
        string target,
        string? body = null,
        string? ifMatch = null,
        string? password = null
    )
    {
        if (node.Http is not { } http)
        {
            return null;
        }
        using var request = new HttpRequestMessage(method, target);
        if (body is not null)
        {
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            request.Content.Headers.ContentType = new("application/json");
        }
        if (ifMatch is not null)
        {
            request.Headers.Add("If-Match", $"\"{ifMatch}\"");
        }
        if (password is not null)
        {
            request.Headers.Add("X-Session-Password", password);
        }
        using var limit = new CancellationTokenSource(RequestLimit);
        try
        {
            using HttpResponseMessage response = await http.SendAsync(request, limit.Token);
            return new HttpAnswer(response.StatusCode, await response.Content.ReadAsStringAsync(limit.Token));
        }
        catch (Exception failure)
            when (failure
                    is HttpRequestException
                        or SocketException
                        or OperationCanceledException
                        or ObjectDisposedException
                        or InvalidOperationException
                        or IOException
            )
        {
            return null;
        }
    }

    /// <summary>Retries an idempotent request on any silo until it returns one of the accepted codes.</summary>
    public async Task<HttpAnswer> SendUntilAsync(HttpMethod method, string target, string? body, params HttpStatusCode[] accepted)
    {
        int attempts = 0;
        // An attempt that times out can still take effect, and the next one then finds nothing to delete or undo.
        bool removes =
            method == HttpMethod.Delete || (method == HttpMethod.Post && target.StartsWith("/v1/undo/", StringComparison.Ordinal));
        bool isInDoubt = false;
        HttpAnswer? found = await Poll.ForAsync(
            () => SendAsync(Nodes[attempts++ % NodeCount], method, target, body),
            IsDone,
            WholeLimit,
            text: $"{method} {target} returns {string.Join(" or ", accepted)}"
        );
        return found!;

        bool IsDone(HttpAnswer? answer)
        {
            isInDoubt |= answer is null or { Status: >= HttpStatusCode.InternalServerError };
            bool wasRemoved = removes && isInDoubt && answer is { Status: HttpStatusCode.NotFound };
            return answer is not null && (accepted.Contains(answer.Status) || (wasRemoved && accepted.Any(code => (int)code < 300)));
        }
    }

    /// <summary>Turns the balancer on, or turns it off and waits for its last move.</summary>
    public async Task SetBalancingAsync(bool isOn)
    {
        await SendUntilAsync(HttpMethod.Post, $"/v1/balance:configure?mode={(isOn ? "continuous" : "off")}", null, HttpStatusCode.OK);
        await (isOn ? Task.CompletedTask : AwaitAnswerAsync(Nodes[0], "/v1/balance", "\"moves_left\":0,.*\"waiting\":null"));
    }

    /// <summary>Changes the commit rule of the whole cluster. The partitions follow a moment later.</summary>
    public async Task SetCommitRuleAsync(string rule) =>
        await SendUntilAsync(
            HttpMethod.Put,
            $"{await FindClusterPathAsync()}/broker-configs/streamcoord.commit.rule",
            $$"""{"value":"{{rule}}"}""",
            HttpStatusCode.NoContent
        );

    /// <summary>Waits until all of a topic's rows, or those of all topics, have a commit rule.</summary>
    public Task AwaitCommitRuleAsync(bool isMajority, string? topicId = null) =>
        Poll.UntilAsync(
            async () =>
                (await ReadRowsAsync()).All(row =>
                    row.CommitsOnMajority == isMajority || row.ReplicaCount < 3 || row.TopicId != (topicId ?? row.TopicId)
                ),
            "the partitions have their commit rule",
            pauseMsMax: 100,
            WholeLimit
        );

    /// <summary>The path of the cluster in v3.</summary>
    public async Task<string> FindClusterPathAsync()
    {
        if (_clusterId is null)
        {
            HttpAnswer answer = await SendUntilAsync(HttpMethod.Get, "/v3/clusters", null, HttpStatusCode.OK);
            _clusterId = answer.Json.GetProperty("data")[0].GetProperty("cluster_id").GetString();
        }
        return $"/v3/clusters/{_clusterId}";
    }

    /// <summary>Creates a topic with replication factor 3, waits until all replicas are in sync and returns the topic id.</summary>
    public async Task<string> CreateTopicAsync(string name, int partitions, params (string Name, string Value)[] configs)
    {
        IEnumerable<string> all = configs
            .Append(("min.insync.replicas", "2"))
            .Select(config => $$"""{"name":"{{config.Item1}}","value":"{{config.Item2}}"}""");
        string body =
            $$"""{"topic_name":"{{name}}","partitions_count":{{partitions}},"replication_factor":{{NodeCount}},"configs":"""
            + $$"""[{{string.Join(',', all)}}]}""";
        // If the first request succeeded but its response was lost, the retry is rejected.
        HttpAnswer made = await SendUntilAsync(
            HttpMethod.Post,
            $"{await FindClusterPathAsync()}/topics",
            body,
            HttpStatusCode.Created,
            HttpStatusCode.BadRequest
        );
        Assert.True(made.Status == HttpStatusCode.Created || made.Body.Contains("exists already", StringComparison.Ordinal), made.Body);
        await AwaitWholeAsync();
        HttpAnswer znode = await SendUntilAsync(HttpMethod.Get, $"/v1/znodes/brokers/topics/{name}?sync=true", null, HttpStatusCode.OK);
        using JsonDocument topic = JsonDocument.Parse(znode.Json.GetProperty("text").GetString()!);
        return Convert.ToHexStringLower(Base64Url.DecodeFromChars(topic.RootElement.GetProperty("topic_id").GetString()));
    }

    public Task<IReadOnlyList<PartitionRow>> ReadRowsAsync() => Store.ReadRowsAsync();

    /// <summary>Waits while the partition has no leader, as during a handover.</summary>
    public async Task<ClusterNode> FindLeaderAsync(string topicId, int partition) =>
        Node(
            await Poll.ForAsync(
                async () => (await ReadRowsAsync()).Single(row => row.TopicId == topicId && row.Partition == partition).Leader,
                leader => leader >= 0
            )
        );

    /// <summary>The silos' log lines that contain the text, sorted by timestamp.</summary>
    public string FindLines(string what) =>
        string.Join(
            '\n',
            Nodes
                .SelectMany(node =>
                    node.Log.Split('\n')
                        .Where(line => line.Contains(what, StringComparison.Ordinal))
                        .Select(line => FormattableString.Invariant($"{line} (node {node.Number})"))
                )
                .Order(StringComparer.Ordinal)
        );

    /// <summary>Prints the silos' logs for a failed test.</summary>
    public void PrintLogs()
    {
        string directory = Path.Combine(
            Path.GetTempPath(),
            "streamcoord-cluster-logs",
            FormattableString.Invariant($"{TimeProvider.System.GetUtcNow():yyyyMMdd-HHmmss}")
        );
        Directory.CreateDirectory(directory);
        foreach (ClusterNode node in Nodes)
        {
            File.WriteAllText(Path.Combine(directory, $"node{node.Number}.log"), node.Log);
        }
        string[] lines = [.. Nodes.SelectMany(node => node.Log.Split('\n').TakeLast(40))];
        TestContext.Current.TestOutputHelper?.WriteLine($"The silos' logs are in {directory}; their ends:\n{string.Join('\n', lines)}");
    }

    /// <summary>Prints the leadership table for a failed test, or why it cannot be read.</summary>
    public async Task PrintRowsAsync()
    {
        IReadOnlyList<PartitionRow> rows = [];
        Exception? failure = await Record.ExceptionAsync(async () => rows = await Store.PeekRowsAsync());
        TestContext.Current.TestOutputHelper?.WriteLine($"The leadership table:\n{failure?.Message ?? string.Join('\n', rows)}");
    }

    public async Task PrintProblemsAsync() =>
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"The problems: {(await SendAsync(Nodes[0], HttpMethod.Get, "/v1/overview"))?.Body}"
        );

    public async ValueTask DisposeAsync()
    {
        foreach (ClusterNode node in Nodes)
        {
            await node.DisposeAsync();
        }
        await Store.DisposeAsync();
        _directory.Dispose();
        if (Network is not null)
        {
            await Network.DisposeAsync();
        }
    }

    private static async Task<TestCluster> StartAsync(
        PostgreSqlServer server,
        StoreKind kind,
        ClusterNetwork? network,
        string? build,
        string[] options
    )
    {
        var directory = new TemporaryDirectory();
        var cluster = new TestCluster(
            kind == StoreKind.Quorum ? new TestQuorum(network, directory.Path) : await TestDatabase.StartAsync(server, network),
            network,
            directory,
            await WallClock.BuildAsync(directory.Path),
            build is null ? [.. BalanceOptions, .. TierOptionsIn(directory), .. options] : options
        );
        foreach (ClusterNode node in cluster.Nodes)
        {
            node.Build = build;
        }
        try
        {
            cluster.StartAll();
            await cluster.AwaitWholeAsync();
            return cluster;
        }
        catch
        {
            cluster.PrintLogs();
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static string[] TierOptionsIn(TemporaryDirectory directory) =>
        [$"--StreamCoord:Tier:Location={directory.Combine("tier")}", "--StreamCoord:Tier:DeleteDelayMs=2000"];

    private ClusterNode CreateNode(int number) =>
        new(
            number,
            _directory.Combine($"data{number}"),
            Network is null ? SiloPlace.Loopback : Network.PlaceOf(number) with { UsesDefaultListeners = Kind == StoreKind.Quorum },
            WallClock.Create(_clockLibrary, $"node{number}"),
            [
                .. Store.OptionsOf(number),
                "--StreamCoord:ZNodes:TopicReadable=true",
                // Each silo still leads one of each. The default of 50 would only make every restart cost more.
                "--StreamCoord:Groups:OffsetsPartitions=3",
                "--StreamCoord:Transactions:StatePartitions=3",
                "--Logging:LogLevel:StreamCoord.Grains.Replicas=Debug",
                .. _options,
            ]
        );

    private async Task<string?> FindWhatIsMissingAsync()
    {
        foreach (ClusterNode node in Nodes)
        {
            if (await SendAsync(node, HttpMethod.Get, "/health/ready") is not { Status: HttpStatusCode.OK })
            {
                return $"node {node.Number} is not ready.";
            }
        }
        var quorum = Store as TestQuorum;
        await (quorum?.EnsureJoinedAsync() ?? Task.CompletedTask);
        IReadOnlyList<PartitionRow> rows = await ReadRowsAsync();
        if (quorum is not null && quorum.Voters.Count() != VoterCount)
        {
            return $"the voters are {string.Join(", ", quorum.Voters)}.";
        }
        return rows.FirstOrDefault(row => row.TopicId == TreeTopicId && row.ReplicaCount < Nodes.Count) is { } small ? $"{small}"
            : rows.FirstOrDefault(row =>
                row.InSyncCount < Math.Min(row.ReplicaCount, NodeCount) || row.Leader < 0 && row.TopicId == TreeTopicId
            )
                is { } lacking
                ? $"{lacking}"
            : null;
    }
}
