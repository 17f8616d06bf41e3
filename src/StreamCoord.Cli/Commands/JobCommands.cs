using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;
using static StreamCoord.Cli.Commands.QueueCommands;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands with which an operator sees and handles jobs and dead letters.</summary>
internal static class JobCommands
{
    private const int ShownDefault = 100;
    private const int PreviewBytes = 200;
    private const int ReasonCharsMax = 120;

    private static readonly Argument<string[]> Ids = new("id") { Description = "Ids as 'jobs' or 'dead' prints them, such as jobs:0:17." };
    private static readonly Option<string?> State = new("--state") { Description = "ready, waiting or held. Default: all." };
    private static readonly Option<int?> Count = Flags.Limit<int>($"The most to list. Default: {ShownDefault}.", "--count");
    private static readonly Option<string?> Reason = new("--reason") { Description = "Only dead letters with this text in their reason." };
    private static readonly Option<bool> Every = new("--all") { Description = "All waiting jobs." };
    private static readonly Option<bool> Dead = new("--dead") { Description = "Purge dead letters instead of jobs." };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only say how many." };

    public static (Command, CommandLine.CommandAction)[] All() =>
        [
            (new Command("jobs", "List unfinished jobs, without locking them.") { Group, State, Count }, ListJobsAsync),
            (new Command("run", "End the delay of waiting jobs.") { Group, Ids, Every }, RunAsync),
            (new Command("cancel", "Remove jobs that no worker holds.") { Group, Ids, LossConfirmation.Yes }, CancelAsync),
            .. OfLetters(),
            (
                new Command("purge", "Remove the jobs that no worker holds, or dead letters: all, or those selected.")
                {
                    Group,
                    Ids,
                    Dead,
                    Reason,
                    DryRun,
                    LossConfirmation.Yes,
                },
                call => PurgeAsync(call, call.Value(Dead))
            ),
        ];

    /// <summary>The commands for the dead letters of hosted consumers.</summary>
    public static (Command, CommandLine.CommandAction)[] OfConsumerGroups() =>
        [
            .. OfLetters(),
            (
                new Command("purge-dead", "Give up dead letters: all, or those selected.")
                {
                    Group,
                    Ids,
                    Reason,
                    DryRun,
                    LossConfirmation.Yes,
                },
                call => PurgeAsync(call, isDead: true)
            ),
        ];

    private static (Command, CommandLine.CommandAction)[] OfLetters() =>
        [
            (new Command("dead", "List the dead letters.") { Group, Reason, Count }, ListDeadAsync),
            (
                new Command("redrive", "Put dead letters back: all, or those selected.")
                {
                    Group,
                    Ids,
                    Reason,
                    DryRun,
                    LossConfirmation.Yes,
                },
                RedriveAsync
            ),
        ];

    private static string[] IdsOf(Invocation call) => call.Value(Ids) ?? [];

    private static JobSelection SelectionOf(Invocation call) =>
        (IdsOf(call), call.Value(Reason)) switch
        {
            ([], null) => new(All: true),
            ([], var reason) => new(Reason: reason),
            (var ids, null) => new(ids),
            _ => throw new CliException(ExitCodes.Usage, "Give either ids or --reason, not both."),
        };

    private static Task<int> ListJobsAsync(Invocation call) =>
        ListAsync(
            call,
            window => QueueApi.Jobs(call.Value(Group), window, call.Value(State)),
            ["ID", "STATE", "DELIVERIES", "UNTIL", "WORKER"],
            job => [job.Id, job.State, job.Deliveries, job.Due is { } due ? ModelOutput.Time(due) : null, job.Worker]
        );

    private static Task<int> ListDeadAsync(Invocation call) =>
        ListAsync(
            call,
            window => QueueApi.Letters(call.Value(Group), window, call.Value(Reason)),
            ["ID", "FAILED", "DELIVERIES", "REASON"],
            job => [job.Id, ModelOutput.Time(job.Record!.Timestamp), job.Deliveries, Shorten(ForeignText.OneLine(job.Reason ?? ""))]
        );

    // The JSON output has the whole reason.
    private static string Shorten(string reason) => reason.Length > ReasonCharsMax ? $"{reason[..ReasonCharsMax]}..." : reason;

    private static async Task<int> ListAsync(
        Invocation call,
        Func<JobWindow, ApiRoute<QueuedJobs>> route,
        string[] titles,
        Func<QueuedJob, object?[]> cells
    )
    {
        (List<QueuedJob> jobs, string? cursor, int countMax) = ([], null, call.Value(Count) ?? ShownDefault);
        do
        {
            var window = new JobWindow(new(Decoding.Readable), PreviewBytes, cursor, Math.Min(1_000, countMax - jobs.Count));
            QueuedJobs page = await call.SendAsync(route(window));
            jobs.AddRange(page.Jobs);
            cursor = page.Next;
        } while (cursor is not null && jobs.Count < countMax);
        var columns = new Columns([.. titles, "KEY", "VALUE"]);
        jobs.ForEach(job => columns.Add([.. cells(job), Text(job.Record?.Key), job.Record is null ? "(deleted)" : Text(job.Record.Value)]));
        call.Print(jobs, () => columns.WriteTo(call.Out));
        if (cursor is not null)
        {
            call.Terminal.Note($"These are the first {jobs.Count}. Raise --limit to see more.");
        }
        return ExitCodes.Done;
    }

    private static Task<int> RunAsync(Invocation call) =>
        (IdsOf(call) is []) == call.Value(Every)
            ? ChangeAsync(call, SelectionOf(call), QueueApi.RunJobs, count => $"Ended the delay of {Counted.Of(count, "job")}.")
            : throw new CliException(ExitCodes.Usage, "Give either the ids of the jobs or --all.");

    private static async Task<int> CancelAsync(Invocation call)
    {
        if (IdsOf(call) is [])
        {
            throw new CliException(ExitCodes.Usage, "Give the ids of the jobs. 'streamcoord queues purge' removes all.");
        }
        JobSelection? confirmed = await ConfirmAsync(call, isDead: false, isFinal: true, count =>
            $"This removes {Counted.Of(count, "job")} for good."
        );
        return await ChangeAsync(call, confirmed!, QueueApi.PurgeJobs, count => $"Cancelled {Counted.Of(count, "job")}.");
    }

    private static async Task<int> PurgeAsync(Invocation call, bool isDead)
    {
        if (!isDead && call.Value(Reason) is not null)
        {
            throw new CliException(ExitCodes.Usage, "Only dead letters have a reason. Add --dead.");
        }
        string noun = isDead ? "dead letter" : "job";
        return
            await ConfirmAsync(call, isDead, isFinal: true, count => $"This removes {Counted.Of(count, noun)} for good.") is { } confirmed
            ? await ChangeAsync(call, confirmed, isDead ? QueueApi.PurgeLetters : QueueApi.PurgeJobs, count =>
                $"Purged {Counted.Of(count, noun)}."
            )
            : ExitCodes.Done;
    }

    private static async Task<int> RedriveAsync(Invocation call)
    {
        if (
            await ConfirmAsync(call, isDead: true, isFinal: false, count => $"This puts {Counted.Of(count, "dead letter")} back.")
            is not { } confirmed
        )
        {
            return ExitCodes.Done;
        }
        RedriveResult result = await call.SendAsync(QueueApi.Redrive(call.Value(Group)), ApiClient.Json(confirmed));
        call.Print(result, result.Describe());
        return Report(call, result.Missing, result.Problems ?? []);
    }

    // Returns what was confirmed, without the jobs that arrive while a person thinks. Null for a dry run.
    private static async Task<JobSelection?> ConfirmAsync(Invocation call, bool isDead, bool isFinal, Func<long, string> warning)
    {
        JobSelection selection = SelectionOf(call);
        if (!call.Value(DryRun) && (call.Value(LossConfirmation.Yes) || !(isFinal || LossConfirmation.WouldAsk(call))))
        {
            return selection;
        }
        string group = call.Value(Group);
        ApiRoute<JobCount> count = isDead ? QueueApi.CountLetters(group, selection.Reason) : QueueApi.CountJobs(group);
        JobCount found = selection.Ids is { } ids
            ? new(ids.Count) { Cutoff = LossConfirmation.WouldAsk(call) ? (await call.FindAsync(count))?.Cutoff : null }
            : await call.SendAsync(count);
        if (call.Value(DryRun))
        {
            call.Print(new JobCount(found.Count), warning(found.Count));
            return null;
        }
        // A purge also removes a job that a worker releases after the count, so it needs consent even if that is 0.
        await (
            isFinal ? LossConfirmation.RequireAsync(call, warning(found.Count))
            : found.Count > 0 ? LossConfirmation.AskAsync(call, warning(found.Count))
            : Task.CompletedTask
        );
        return selection with { Cutoff = found.Cutoff };
    }

    private static async Task<int> ChangeAsync(
        Invocation call,
        JobSelection selection,
        Func<string, ApiRoute<JobOutcome>> route,
        Func<long, string> done
    )
    {
        JobOutcome outcome = await call.SendAsync(route(call.Value(Group)), ApiClient.Json(selection));
        call.Print(outcome, done(outcome.Changed));
        return Report(call, outcome.Refused, outcome.Problems);
    }

    private static int Report(Invocation call, long refused, IReadOnlyList<string> problems)
    {
        foreach (string problem in refused > problems.Count ? [.. problems, $"Not listed: {refused - problems.Count} more."] : problems)
        {
            call.Terminal.Note(problem);
        }
        return refused == 0 ? ExitCodes.Done : ExitCodes.Refused;
    }
}
