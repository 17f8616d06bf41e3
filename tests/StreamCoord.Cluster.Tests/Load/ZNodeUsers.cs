using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Cluster.Tests.Load;

/// <summary>Kazoo clients whose histories go to the same checkers as the simulator's (see znode_users.py). Owns their process.</summary>
internal sealed class ZNodeUsers : IDisposable
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web) { Converters = { new JsonStringEnumConverter() } };

    private readonly Process _process;
    private readonly Task<string> _output;
    private readonly Task<string> _errors;

    public ZNodeUsers(TestCluster cluster, string root, int seed)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "znode_users.py"),
            string.Join(',', cluster.Nodes.Select(node => node.ZooKeeper)),
            root,
            seed.ToString(CultureInfo.InvariantCulture),
        ];
        // Use the system Python, which can import Debian's packages.
        _process = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        (_output, _errors) = (_process.StandardOutput.ReadToEndAsync(), _process.StandardError.ReadToEndAsync());
    }

    /// <summary>Stops the clients, checks what they saw, and returns how much that was.</summary>
    public async Task<string> CheckAsync()
    {
        _process.StandardInput.Close();
        await _process.WaitForExitAsync(TestContext.Current.CancellationToken);
        string errors = await _errors;
        Assert.True(_process.ExitCode == 0 && !errors.Contains("Exception in thread", StringComparison.Ordinal), errors);
        SessionHistory[] sessions =
        [
            .. (await _output)
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(text => JsonSerializer.Deserialize<Line>(text, Json)!)
                .GroupBy(line => line.Client)
                .SelectMany(ReadSessions),
        ];
        Call[] calls = [.. sessions.SelectMany(session => session.Calls)];
        Assert.Contains(calls, call => call is { Steps.Count: > 1, Reply.IsOk: true });
        Assert.Empty(ZooKeeperChecks.FindViolations(sessions).Take(5));
        return $"Checked {calls.Length} calls of {sessions.Length} sessions, {calls.Count(call => call.Reply is null)} without a reply.";
    }

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }

    private static List<SessionHistory> ReadSessions(IEnumerable<Line> lines)
    {
        List<SessionHistory> sessions = [];
        Dictionary<int, Call> pending = [];
        foreach (Line line in lines.SkipWhile(line => line.What != "connected"))
        {
            if (line.What == "connected" && sessions.LastOrDefault()?.Id.Value != line.Session)
            {
                // Kazoo ends its watches with their connection.
                sessions.Add(new SessionHistory(line.Client, new SessionId(line.Session!.Value)) { RestoresWatches = false });
            }
            (SessionHistory session, int connection) = (sessions[^1], sessions[^1].Connections.Count - 1);
            switch (line.What)
            {
                case "connected":
                    session.Connections.Add(new Period(line.AtMs));
                    break;
                case "disconnected":
                    session.Connections[^1].UntilMs = Math.Min(session.Connections[^1].UntilMs, line.AtMs);
                    break;
                case "call":
                    session.Calls.Add(pending[line.Xid] = new Call(session, connection, line.AtMs, line.Steps!));
                    break;
                case "event":
                    session.Received.Add(new Notification(connection, line.AtMs, line.Type, line.Path!, Zxid: null));
                    break;
                default:
                    Call call = pending[line.Xid];
                    session.Received.Add(
                        call.Reply = new Reply(call, line.AtMs, new Zxid(line.Zxid), line.Error, [.. line.Results!.Select(Read)])
                    );
                    break;
            }
        }
        return sessions;
    }

    private static StepResult Read(Result result) =>
        new(
            result.Path,
            result.Stat is { } s
                ? new ZNodeStat(
                    new(s[0]),
                    new(s[1]),
                    s[2],
                    s[3],
                    (int)s[4],
                    (int)s[5],
                    (int)s[6],
                    new(s[7]),
                    (int)s[8],
                    (int)s[9],
                    new(s[10])
                )
                : null,
            result.Value,
            result.Children
        );

#pragma warning disable CA1812 // The serializer creates them.
    private sealed record Line(
        string Client,
        string What,
        double AtMs,
        long? Session,
        int Xid,
        Step[]? Steps,
        long Zxid,
        ZNodeError Error,
        Result[]? Results,
        WatchEventType Type,
        string? Path
    );

    private sealed record Result(string? Path, long[]? Stat, string? Value, string[]? Children);
#pragma warning restore CA1812
}
