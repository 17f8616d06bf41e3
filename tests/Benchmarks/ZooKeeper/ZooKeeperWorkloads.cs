using System.Diagnostics;
using System.Net.Sockets;
using StreamCoord.Benchmarks.Comparing;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Benchmarks.ZooKeeper;

/// <summary>
/// The workloads of <c>compare-zookeeper</c>. 64x960 means 64 sessions with a total of 960 requests in flight. Creates have a fixed count
/// instead of a duration, so that memory is compared for trees of equal size.
/// </summary>
internal static class ZooKeeperWorkloads
{
    private const string SharedRoot = "/shared";
    private const int SharedZNodes = 1_000;

    private static readonly byte[] Data = new byte[100];
    private static readonly RequestTemplate Set = RequestTemplate.Set(SharedRoot, Data, SharedZNodes);
    private static readonly RequestTemplate Get = RequestTemplate.Get(SharedRoot, SharedZNodes);

    public static Suite Suite { get; } =
        new(
            "ZooKeeper",
            FirstWrite,
            WarmUp,
            [
                .. Operations(sessions: 64, inFlight: 960, creates: 150_000),
                .. Operations(sessions: 8, inFlight: 64, creates: 60_000),
                .. Operations(sessions: 1, inFlight: 1, creates: 5_000),
                new("watches", NotifyWatchers, RunsOnce: true),
                new("sessions", OpenSessions, IsOptional: true, RunsOnce: true),
                new("million", trial => CreateMany(trial, "Create a million znodes", 64, 960, 1_000_000), IsOptional: true, RunsOnce: true),
            ]
        );

    private static Workload[] Operations(int sessions, int inFlight, int creates)
    {
        string shape = $"{sessions}x{inFlight}";
        return
        [
            new($"create-{shape}", trial => CreateMany(trial, $"Create {shape}", sessions, inFlight, creates), RunsOnce: true),
            new($"set-{shape}", trial => Repeat(trial, $"Set {shape}", sessions, inFlight, Set)),
            new($"get-{shape}", trial => Repeat(trial, $"Get {shape}", sessions, inFlight, Get)),
        ];
    }

    private static void FirstWrite(string endpoint)
    {
        using var link = new ZooKeeperLink(endpoint);
        // ZooKeeper can leave a connection unanswered if it arrives during startup.
        if (!link.Socket.Poll(TimeSpan.FromMilliseconds(500), SelectMode.SelectRead))
        {
            throw new IOException("The server did not respond to the connect request.");
        }
        link.AwaitSession();
        link.Ask(OpCode.SetData, new SetDataRequest("/", Data, -1));
    }

    private static void WarmUp(Trial trial)
    {
        using var group = new SessionGroup(trial.Server.Endpoint, 8);
        Create(group.Links[0], SharedRoot);
        group.Run(RequestTemplate.Create(SharedRoot, Data), 64, Limit.Requests(30 * SharedZNodes));
        group.Run(Set, 64, Limit.FromNow(trial.Duration));
        group.Run(Get, 64, Limit.FromNow(trial.Duration / 2));
    }

    private static void CreateMany(Trial trial, string row, int sessions, int inFlight, int count)
    {
        using var group = new SessionGroup(trial.Server.Endpoint, sessions);
        string root = $"/c{count}";
        Create(group.Links[0], root);
        Report(
            trial,
            row,
            Cost.Of(trial.Server.Tree, () => group.Run(RequestTemplate.Create(root, Data), inFlight, Limit.Requests(count)))
        );
    }

    private static void Repeat(Trial trial, string row, int sessions, int inFlight, RequestTemplate template)
    {
        using var group = new SessionGroup(trial.Server.Endpoint, sessions);
        Report(trial, row, trial.Measure(limit => group.Run(template, inFlight, limit)));
    }

    // Measures the time from the write to the last notification.
    private static void NotifyWatchers(Trial trial)
    {
        using var watchers = new SessionGroup(trial.Server.Endpoint, 1_000);
        using var writer = new ZooKeeperLink(trial.Server.Endpoint);
        writer.AwaitSession();
        var latencies = new Latencies();
        while (latencies.Count < 20)
        {
            Array.ForEach(watchers.Links, link => link.Ask(OpCode.GetData, new GetDataRequest(SharedRoot, true)));
            long started = Stopwatch.GetTimestamp();
            writer.Begin(OpCode.SetData, new SetDataRequest(SharedRoot, Data, -1));
            Array.ForEach(watchers.Links, link => link.Await());
            latencies.Add(Stopwatch.GetElapsedTime(started));
            writer.Await();
        }
        trial.Report("Notify 1,000 watching sessions, p50 ms", latencies.PercentileMs(50));
    }

    private static void OpenSessions(Trial trial)
    {
        var clock = Stopwatch.StartNew();
        using var group = new SessionGroup(trial.Server.Endpoint, 5_000);
        trial.Report("Open 5,000 sessions at once, s", clock.Elapsed.TotalSeconds);
    }

    public static void Create(ZooKeeperLink link, string path) => link.Ask(OpCode.Create, new CreateRequest(path, Data, AclEntry.Open, 0));

    private static void Report(Trial trial, string row, (Latencies Latencies, Cost Cost) run)
    {
        trial.Report($"{row}, k/s", run.Latencies.Count / run.Cost.Elapsed.TotalSeconds / 1e3);
        trial.Report($"{row}, p50 ms", run.Latencies.PercentileMs(50));
        trial.Report($"{row}, p99 ms", run.Latencies.PercentileMs(99));
        trial.Report($"{row}, server CPU µs per request", run.Cost.Cpu.TotalMicroseconds / run.Latencies.Count);
    }
}
