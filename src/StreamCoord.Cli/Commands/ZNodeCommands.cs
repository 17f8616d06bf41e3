using System.CommandLine;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The znode commands of zkCli, with the same names and options.</summary>
internal static class ZNodeCommands
{
    private const int SessionTimeoutMs = 15_000;

    private static readonly Argument<string> Path = new("path") { Description = "The path, such as /config/db." };
    private static readonly Argument<string?> Data = new("data")
    {
        Description = "Optional data; - for standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Argument<string> Acl = new("acl")
    {
        Description = "scheme:id:permissions, separated by commas, such as world:anyone:r.",
    };
    private static readonly Option<bool> WithStat = new("-s", "--stat") { Description = "Also print the Stat." };
    private static readonly Option<bool> Recursive = new("-R", "--recursive") { Description = "Include all descendants." };
    private static readonly Option<int?> Version = new("-v", "--version") { Description = "Only if the znode has this version." };
    private static readonly Option<bool> Ephemeral = new("-e", "--ephemeral")
    {
        Description = "Create an ephemeral znode and keep it until Ctrl-C.",
    };
    private static readonly Option<bool> Sequential = new("--sequential", "-s") { Description = "Append a sequence number to the name." };
    private static readonly Option<bool> Container = new("-c", "--container")
    {
        Description = "Delete the znode when its last child is deleted.",
    };
    private static readonly Option<long?> TtlMs = Flags.Duration(
        "--ttl",
        "Delete the znode when it has no children and is unchanged for this long.",
        bareMs: 1,
        "-t",
        "--ttl-ms"
    );
    private static readonly Option<string?> WithAcl = new("--acl")
    {
        Description = "scheme:id:permissions, separated by commas. Default: world:anyone:cdrwa.",
    };
    private static readonly Option<bool> Parents = new("-p", "--parents") { Description = "Create missing parents." };
    private static readonly Option<string> Mode = new Option<string>("--mode")
    {
        Description = "data, children or recursive.",
        DefaultValueFactory = _ => "data",
    }.AcceptOnlyFromAmong("data", "children", "recursive");

    public static CommandGroup All() =>
        new(
            "znodes",
            "The znode tree.",
            [
                (new Command("ls", "List the children of a znode.") { Path, WithStat, Recursive }, ListAsync),
                (new Command("get", "Print a znode's data.") { Path, WithStat }, GetAsync),
                (new Command("stat", "Print a znode's Stat.") { Path }, StatAsync),
                (new Command("set", "Set a znode's data.") { Path, Data, Version, WithStat }, SetAsync),
                (
                    new Command("create", "Create a znode.") { Path, Data, Ephemeral, Sequential, Container, TtlMs, WithAcl, Parents },
                    CreateAsync
                ),
                (new Command("delete", "Delete a znode without children.") { Path, Version }, DeleteAsync),
                (new Command("deleteall", "Delete a znode and everything below it.") { Path }, DeleteAllAsync),
                .. ZNodeHistoryCommands.All(),
                .. InspectionCommands.OfZNodes(Path),
                (new Command("getAcl", "Print a znode's access control list.") { Path }, GetAclAsync),
                (new Command("setAcl", "Set a znode's access control list.") { Path, Acl, Recursive }, SetAclAsync),
                (new Command("watch", "Print changes until Ctrl-C.") { Path, Mode }, CommandLine.WhileRead(WatchAsync)),
                .. ZNodeTransferCommands.All(),
            ]
        );

    public static string RequireAbsolute(string path) =>
        path is ['/', ..] ? path : throw CliException.Usage($"'{path}' is not a valid path: it must start with a slash.");

    /// <summary>Appends a child name to a path.</summary>
    public static string Join(string parent, string name) => parent == "/" ? $"/{name}" : $"{parent}/{name}";

    /// <summary>Creates the missing ancestors of a path.</summary>
    public static async Task CreateParentsAsync(Invocation call, string path)
    {
        for (int at = path.IndexOf('/', 1); at > 0; at = path.IndexOf('/', at + 1))
        {
            if (await call.FindAsync(ZNodeApi.Stat(RequireAbsolute(path[..at]))) is null)
            {
                await call.SendAsync(ZNodeApi.Create(path[..at]));
            }
        }
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        string path = call.Value(Path);
        if (call.Value(Recursive))
        {
            List<string> paths = [.. await call.Gateway.ListSubtreeAsync(RequireAbsolute(path), call.Stop)];
            call.Print(paths, () => paths.ForEach(call.Out.WriteLine));
            return ExitCodes.Done;
        }
        ZNodeChildren reply = await call.SendAsync(ZNodeApi.ChildNames(RequireAbsolute(path)));
        call.Print(call.Value(WithStat) ? reply : reply.Children, () =>
        {
            call.Out.WriteLine($"[{string.Join(", ", reply.Children)}]");
            if (call.Value(WithStat))
            {
                StatText.Write(call.Out, reply.Stat);
            }
        });
        return ExitCodes.Done;
    }

    private static async Task<int> GetAsync(Invocation call)
    {
        ZNodeWithData znode = await call.SendAsync(ZNodeApi.Read(PathOf(call)));
        call.Print(znode, () =>
        {
            call.Terminal.WriteBytes(znode.DataBase64 is { } data ? data.Span : "null"u8);
            call.Out.WriteLine();
            if (call.Value(WithStat))
            {
                StatText.Write(call.Out, znode.Stat);
            }
        });
        return ExitCodes.Done;
    }

    private static async Task<int> StatAsync(Invocation call)
    {
        ZNodeWithStat reply = await call.SendAsync(ZNodeApi.Stat(PathOf(call)));
        call.Print(reply.Stat, () => StatText.Write(call.Out, reply.Stat));
        return ExitCodes.Done;
    }

    private static async Task<int> SetAsync(Invocation call)
    {
        HttpRequestMessage request = IfVersion(call, ZNodeApi.SetData(PathOf(call)).ToRequest(await DataOfAsync(call)));
        ZNodeWithStat reply = await call.Gateway.SendAsync<ZNodeWithStat>(request, call.Stop);
        call.Print(reply, () =>
        {
            if (call.Value(WithStat))
            {
                StatText.Write(call.Out, reply.Stat);
            }
        });
        return ExitCodes.Done;
    }

    private static async Task<int> DeleteAsync(Invocation call)
    {
        await call.Gateway.SendAsync(IfVersion(call, ZNodeApi.Remove(PathOf(call)).ToRequest()), call.Stop);
        return ExitCodes.Done;
    }

    private static async Task<int> DeleteAllAsync(Invocation call)
    {
        int count = await call.Gateway.DeleteSubtreeAsync(RequireAbsolute(call.Value(Path)), call.Stop);
        call.Print(new JsonObject { ["deleted"] = count }, $"Deleted {Counted.Of(count, "znode")}.");
        return ExitCodes.Done;
    }

    private static async Task<int> GetAclAsync(Invocation call)
    {
        ZNodeAcl reply = await call.SendAsync(ZNodeApi.Acl(PathOf(call)));
        call.Print(reply.Acl, () => reply.Acl.ToList().ForEach(call.Out.WriteLine));
        return ExitCodes.Done;
    }

    private static async Task<int> SetAclAsync(Invocation call)
    {
        if (call.Value(Recursive))
        {
            int count = 0;
            // Children first, because the new ACL may not let the caller list them again after an interruption.
            foreach (string path in (await call.Gateway.ListSubtreeAsync(PathOf(call), call.Stop)).Reverse())
            {
                count += await call.Gateway.SendIfExistsAsync(ZNodeApi.SetAcl(path, call.Value(Acl)).ToRequest(), call.Stop) ? 1 : 0;
            }
            call.Print(new JsonObject { ["changed"] = count }, $"Set the ACL of {Counted.Of(count, "znode")}.");
            return ExitCodes.Done;
        }
        ZNodeWithStat reply = await call.SendAsync(ZNodeApi.SetAcl(PathOf(call), call.Value(Acl)));
        call.Print(reply, () => { });
        return ExitCodes.Done;
    }

    // The silo ends the stream of a client that falls behind, as when a large subtree returns.
    private static async Task<int> WatchAsync(Invocation call)
    {
        string? position = null;
        do
        {
            position = await PrintChangesAsync(call, position);
            call.Stop.ThrowIfCancellationRequested();
        } while (position is not null);
        throw new CliException(
            ExitCodes.Refused,
            $"The silo has ended the watch of '{call.Value(Path)}', because it is stopping or is cut off. Run the command again."
        );
    }

    // Returns the id of the stream's last event, or null if it had none.
    private static async Task<string?> PrintChangesAsync(Invocation call, string? after)
    {
        using HttpRequestMessage request = ZNodeApi.Watch(PathOf(call), call.Value(Mode)).ToRequest();
        if (after is not null)
        {
            request.Headers.Add("Last-Event-ID", after);
        }
        string? last = null;
        await foreach (SseItem<string> item in call.Gateway.StreamAsync(request, call.Stop))
        {
            JsonNode change = JsonNode.Parse(item.Data)!;
            (change["type"], last) = (item.EventType, item.EventId);
            call.Out.WriteLine(call.IsJson ? Invocation.Write(change) : $"{item.EventType} {change["path"]} {change["zxid"]}");
            await call.Out.FlushAsync(call.Stop);
        }
        return last;
    }

    private static async Task<int> CreateAsync(Invocation call)
    {
        string path = call.Value(Path);
        string mode = ModeOf(call);
        ApiRoute<ZNodeWithStat> Creation(string? owner) =>
            ZNodeApi.Create(PathOf(call), mode, call.Value(TtlMs), call.Value(WithAcl), owner);
        if (call.Value(Parents))
        {
            await CreateParentsAsync(call, path);
        }
        HttpContent? data = await DataOfAsync(call);
        if (!call.Value(Ephemeral))
        {
            PrintCreated(call, await call.SendAsync(Creation(owner: null), data));
            return ExitCodes.Done;
        }
        OpenedSession session = await call.SendAsync(SessionApi.Open(), ApiClient.Json(new SessionCreation(SessionTimeoutMs)));
        try
        {
            PrintCreated(call, await call.Gateway.SendAsync<ZNodeWithStat>(InSession(session, Creation(session.Id), data), call.Stop));
            await call.Out.FlushAsync(call.Stop);
            await KeepAliveAsync(call, session);
            return ExitCodes.Done;
        }
        finally
        {
            await call.Gateway.SendAsync(InSession(session, SessionApi.Close(session.Id)), CancellationToken.None);
        }
    }

    private static void PrintCreated(Invocation call, ZNodeWithStat created) => call.Print(created, $"Created {created.Path}");

    private static async Task KeepAliveAsync(Invocation call, OpenedSession session)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(session.TimeoutMs / 3.0), call.Terminal.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(call.Stop))
            {
                await call.Gateway.SendAsync(InSession(session, SessionApi.KeepAlive(session.Id)), call.Stop);
            }
        }
        catch (OperationCanceledException) when (call.Stop.IsCancellationRequested)
        {
            // Ctrl-C is the normal way to end this command.
        }
    }

    private static string PathOf(Invocation call) => RequireAbsolute(call.Value(Path));

    private static HttpRequestMessage InSession(OpenedSession session, ApiRoute route, HttpContent? body = null)
    {
        HttpRequestMessage request = route.ToRequest(body);
        request.Headers.Add("X-Session-Password", session.Password);
        return request;
    }

    private static HttpRequestMessage IfVersion(Invocation call, HttpRequestMessage request)
    {
        if (call.Value(Version) is { } version)
        {
            request.Headers.TryAddWithoutValidation("If-Match", string.Create(CultureInfo.InvariantCulture, $"\"{version}\""));
        }
        return request;
    }

    private static async Task<HttpContent?> DataOfAsync(Invocation call)
    {
        if (call.Arguments.GetValue(Data) is not { } text)
        {
            return null;
        }
        if (text != "-")
        {
            return new ByteArrayContent(Encoding.UTF8.GetBytes(text));
        }
        using var bytes = new MemoryStream();
        await using Stream input = call.Terminal.OpenInput();
        await input.CopyToAsync(bytes, call.Stop);
        return new ByteArrayContent(bytes.ToArray());
    }

    private static string ModeOf(Invocation call) =>
        (call.Value(Ephemeral), call.Value(Container), call.Value(TtlMs), call.Value(Sequential)) switch
        {
            (false, false, null, false) => "persistent",
            (false, false, null, true) => "persistent_sequential",
            (true, false, null, false) => "ephemeral",
            (true, false, null, true) => "ephemeral_sequential",
            (false, true, null, false) => "container",
            (false, false, not null, false) => "ttl",
            (false, false, not null, true) => "ttl_sequential",
            _ => throw CliException.Usage("Use at most one of --ephemeral, --container and --ttl-ms. A container cannot be sequential."),
        };
}
