using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Mirrors;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that copy another cluster, and move to the copy.</summary>
internal static class MirrorCommands
{
    private static readonly Argument<string> Name = new("mirror") { Description = "The mirror's name." };
    private static readonly Argument<string?> OptionalName = new("mirror")
    {
        Description = "Default: all.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string[]> Topics = new("--topic") { Description = "Only this topic. Can be repeated." };
    private static readonly Option<long?> Timeout = Flags.Duration("--timeout", "How long to wait. Default: 30s.", bareMs: 1_000);

    public static CommandGroup All() =>
        new(
            "mirror",
            "Live copies of another cluster, with the same offsets.",
            [
                (MirrorOptions.AddTo(new("check", "List what would and would not be copied. Changes nothing.")), CheckAsync),
                (MirrorOptions.AddTo(new("create", "Start to copy a cluster.") { Name }), async call =>
                    await SendAsync(call, MirrorApi.Create(call.Value(Name)), await MirrorOptions.ReadAsync(call, needsSource: true))
                ),
                (
                    new Command("status", "Show the lag, and what blocks a move. Exits with 1 if a lag is unknown.") { OptionalName },
                    StatusAsync
                ),
                (MirrorOptions.AddTo(new("alter", "Change the topics, the limit or the credentials.") { Name }), async call =>
                    await AlterAsync(call, await MirrorOptions.ReadAsync(call, needsSource: false))
                ),
                (new Command("pause", "Stop copying. The topics stay read-only.") { Name }, call => AlterAsync(call, new(Paused: true))),
                (new Command("resume", "End a pause.") { Name }, call => AlterAsync(call, new(Paused: false))),
                Move("sync", MirrorApi.Sync, "Wait until the records and offsets that the source has now are here."),
                Move("promote", MirrorApi.Promote, "Wait for the source's end, and make the copy writable."),
                (
                    new Command("failover", "Make the copy writable without the source. What was not copied is missing.")
                    {
                        Name,
                        Topics,
                        Timeout,
                        LossConfirmation.Yes,
                    },
                    FailOverAsync
                ),
                (
                    new Command("resync", "Save and truncate what the source lacks, and follow it.")
                    {
                        Name,
                        Topics,
                        Timeout,
                        LossConfirmation.Yes,
                    },
                    ResyncAsync
                ),
                (new Command("delete", "Delete a promoted mirror. Its data stays.") { Name }, DeleteAsync),
            ]
        );

    private static (Command, CommandLine.CommandAction) Move(
        string verb,
        Func<string, MirrorScope, ApiRoute<MirrorDetail>> route,
        string description
    ) => (new Command(verb, description) { Name, Topics, Timeout }, call => MoveAsync(call, route));

    private static async Task<int> FailOverAsync(Invocation call)
    {
        await LossConfirmation.RequireAsync(
            call,
            $"Mirror '{call.Value(Name)}' will stop copying {ScopeOf(call)} for good. What is not copied yet will be missing."
        );
        return await MoveAsync(call, MirrorApi.FailOver);
    }

    private static async Task<int> ResyncAsync(Invocation call)
    {
        await LossConfirmation.RequireAsync(
            call,
            $"Mirror '{call.Value(Name)}' will truncate {ScopeOf(call)} here to what the source has. "
                + "The removed records are saved in other topics, but groups and queues lose their positions in them."
        );
        return await MoveAsync(call, MirrorApi.Resync);
    }

    private static string ScopeOf(Invocation call) => call.Value(Topics) is [_, ..] topics ? string.Join(", ", topics) : "all its topics";

    private static Task<int> MoveAsync(Invocation call, Func<string, MirrorScope, ApiRoute<MirrorDetail>> route) =>
        SendAsync(call, route(call.Value(Name), new(call.Value(Topics) ?? [], call.Value(Timeout) ?? 30_000)), null);

    private static HttpContent? BodyOf(MirrorDefinition? definition) => definition is null ? null : ApiClient.Json(definition);

    private static Task<int> AlterAsync(Invocation call, MirrorDefinition change) =>
        SendAsync(call, MirrorApi.Alter(call.Value(Name)), change);

    private static async Task<int> SendAsync(Invocation call, ApiRoute<MirrorDetail> route, MirrorDefinition? definition)
    {
        MirrorDetail mirror = await call.SendAsync(route, BodyOf(definition));
        call.Print(mirror, () => MirrorText.Write(call.Out, mirror));
        return ExitCodes.Done;
    }

    private static async Task<int> CheckAsync(Invocation call)
    {
        MirrorDefinition definition = await MirrorOptions.ReadAsync(call, needsSource: true);
        MirrorCheckResult found = await call.SendAsync(MirrorApi.Check(), BodyOf(definition));
        call.Print(found, () => MirrorText.Write(call.Out, found));
        return found.Problems.Count == 0 ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static async Task<int> StatusAsync(Invocation call)
    {
        if (call.Value(OptionalName) is { } name)
        {
            MirrorDetail one = await AwaitLagsAsync(call, MirrorApi.Describe(name), LacksLag);
            call.Print(one, () => MirrorText.Write(call.Out, one));
            return ExitCodeOf([one]);
        }
        IReadOnlyList<MirrorDetail> all = (await AwaitLagsAsync(call, MirrorApi.List(), list => list.Items.Any(LacksLag))).Items;
        call.Print(all, () =>
        {
            call.Out.Write(all.Count == 0 ? $"There are no mirrors.{call.Out.NewLine}" : "");
            foreach ((int index, MirrorDetail mirror) in all.Index())
            {
                call.Out.Write(index == 0 ? "" : call.Out.NewLine);
                MirrorText.Write(call.Out, mirror);
            }
        });
        return ExitCodeOf(all);
    }

    // A new copy, or one whose leader has changed, knows its lag only after its first fetch.
    private static Task<T> AwaitLagsAsync<T>(Invocation call, ApiRoute<T> route, Func<T, bool> lacksLag) =>
        new Retry(call.Terminal.Time, TimeSpan.FromSeconds(5), PauseMs: 50, PauseMsMax: 500).IdempotentAsync(
            () => call.SendAsync(route),
            lacksLag,
            mayPass: _ => false,
            call.Stop
        );

    private static int ExitCodeOf(IEnumerable<MirrorDetail> mirrors) =>
        mirrors.Any(mirror => mirror.State == "disconnected" || LacksLag(mirror)) ? ExitCodes.Refused : ExitCodes.Done;

    private static bool LacksLag(MirrorDetail mirror) =>
        mirror.Znodes is { State: "copying", Lag: null } || mirror.Topics.Any(topic => topic is { State: "copying", Lag: null });

    private static async Task<int> DeleteAsync(Invocation call)
    {
        MirrorDetail mirror = await call.SendAsync(MirrorApi.Remove(call.Value(Name)));
        call.Print(mirror, $"Deleted mirror '{mirror.Name}'.");
        return ExitCodes.Done;
    }
}
