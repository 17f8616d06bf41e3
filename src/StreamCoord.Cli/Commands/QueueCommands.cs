using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;
using StreamCoord.Shares;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord queues</c>.</summary>
internal static class QueueCommands
{
    public static readonly Argument<string> Group = new("group") { Description = "The group." };
    private static readonly Argument<string[]> Names = EachName.Argument("groups");
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic." };
    private static readonly Argument<string> Receipt = new("receipt") { Description = "The receipt that 'take' printed." };
    private static readonly Option<int?> Count = Flags.Limit<int>("The most jobs to take. Default: 1.", "--count");
    private static readonly Option<long?> Wait = Flags.Duration("--wait", "How long to wait for a job, up to 20s.");
    private static readonly Option<long?> Delay = Flags.Duration("--delay", "How long the job waits. Default: the group's backoff.");
    private static readonly Option<string?> Reason = new("--reason") { Description = "The message of a dead letter." };
    private static readonly Option<string[]> Set = new("--set") { Description = "name=value; no value restores the default. Repeatable." };
    private static readonly Option<string> To = new("--to") { Description = "earliest, latest or a time.", Required = true };
    private static readonly Option<string> OfTopic = new("--topic") { Description = "The topic with the jobs.", Required = true };
    private static readonly Option<int?> Partitions = new("--partitions") { Description = "The partitions of a new topic." };
    private static readonly Option<short?> Replicas = new("--replication-factor") { Description = "The replicas of new topics." };
    private static readonly Option<bool> Adopt = new("--adopt") { Description = "Turn a share group that exists into this queue." };
    private static readonly string[] Titles = ["DEPTH", "READY", "IN-FLIGHT", "WAITING", "RETRIES", "FAILURES", "OLDEST-SECONDS"];

    public static CommandGroup All() =>
        new(
            "queues",
            "Work queues (share groups).",
            [
                (
                    new Command("create", "Create a queue that loses no job, with its topic and its dead letters.")
                    {
                        Group,
                        OfTopic,
                        Partitions,
                        Replicas,
                        Set,
                        Adopt,
                    },
                    CreateAsync
                ),
                (new Command("list", "List the share groups."), ListAsync),
                (new Command("describe", "Show a group's depth by partition.") { Group }, DescribeAsync),
                (new Command("config", "Show or change a group's configuration.") { Group, Set, LossConfirmation.Yes }, ConfigureAsync),
                (
                    new Command("take", "Lock jobs, and print each one's receipt, delivery count, key and value.")
                    {
                        Group,
                        Topic,
                        Count,
                        Wait,
                    },
                    TakeAsync
                ),
                (new Command("complete", "Finish a job.") { Group, Receipt }, call =>
                    AnswerAsync(call, QueueApi.Complete, "Completed the job.")
                ),
                (new Command("retry", "Let a job be delivered again.") { Group, Receipt, Delay, Reason }, call =>
                    AnswerAsync(call, QueueApi.Retry, "Released the job.")
                ),
                (new Command("reject", "Give up on a job.") { Group, Receipt, Reason }, call =>
                    AnswerAsync(call, QueueApi.Reject, "Rejected the job.")
                ),
                (new Command("renew", "Extend a job's lock.") { Group, Receipt }, call =>
                    AnswerAsync(call, QueueApi.Renew, "Renewed the lock.")
                ),
                (new Command("workers", "List a group's members.") { Group }, ListWorkersAsync),
                .. JobCommands.All(),
                (new Command("reset", "Reset a group without members.") { Group, Topic, To, LossConfirmation.Yes }, ResetAsync),
                (new Command("delete", "Delete groups without members.") { Names, LossConfirmation.Yes }, EachName.Run(Names, DeleteAsync)),
            ]
        );

    public static string Text(BytesPreview? bytes) => ForeignText.OneLine(bytes?.Readable?.Text ?? "null");

    private static object?[] Cells(QueueFigures? of) =>
        [of?.Depth, of?.Ready, of?.InFlight, of?.Waiting + of?.Withheld, of?.Retries, of?.Failures, of?.OldestSeconds];

    private static async Task<int> CreateAsync(Invocation call)
    {
        var wanted = new QueueCreation(
            call.Value(Group),
            call.Value(OfTopic),
            call.Value(Partitions),
            call.Value(Replicas),
            Pairs.Parse(call.Value(Set), Set.Name).ToDictionary(),
            call.Value(Adopt)
        );
        using var body = ApiClient.Json(wanted);
        QueueDetail queue = await call.SendAsync(QueueApi.Create(), body);
        call.Print(queue, $"Created queue '{wanted.Name}' on topic '{wanted.Topic}'. Jobs that fail go to '{queue.DeadLetterTopic}'.");
        return ExitCodes.Done;
    }

    private static async Task<int> ListWorkersAsync(Invocation call)
    {
        List<MemberSummary> workers = await call.ListAllAsync(QueueApi.Workers(call.Value(Group)));
        var columns = new Columns(["MEMBER-ID", "CLIENT-ID", "HOST", "PARTITIONS"]);
        workers.ForEach(worker => columns.Add(worker.Id, worker.ClientId, worker.Address, worker.Partitions));
        call.Print(workers, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    // A mistyped name would otherwise go unnoticed. Without the right to describe the group, nothing is said.
    private static async Task<bool> IsMissingAsync(Invocation call)
    {
        try
        {
            await call.SendAsync(QueueApi.Workers(call.Value(Group)));
            return false;
        }
        catch (CliException refusal) when (refusal.Status is not null)
        {
            return refusal.Status == HttpStatusCode.NotFound && refusal.Message.Contains("no share group", StringComparison.Ordinal);
        }
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        List<QueueSummary> queues = await call.ListAllAsync(QueueApi.List());
        var columns = new Columns(["GROUP", "TOPICS", "MEMBERS", .. Titles, "DEAD"]);
        queues.ForEach(queue =>
            columns.Add([queue.Name, string.Join(',', queue.Topics), queue.Members, .. Cells(queue.Figures), queue.Dead])
        );
        call.Print(queues, () => columns.WriteTo(call.Out));
        return queues.TrueForAll(queue => queue.Figures is not null) ? ExitCodes.Done : throw CliException.Partial("figures");
    }

    private static async Task<int> DescribeAsync(Invocation call)
    {
        QueueDetail queue = await call.SendAsync(QueueApi.Describe(call.Value(Group)));
        var columns = new Columns(["TOPIC", "PARTITION", "START-OFFSET", .. Titles, "PROBLEM"]);
        foreach (QueuePartition each in queue.Partitions)
        {
            columns.Add([each.Topic, each.Partition, each.StartOffset, .. Cells(each.Figures), each.Problem]);
        }
        call.Print(queue, () => columns.WriteTo(call.Out));
        return queue.Partitions.All(each => each.Figures is not null) ? ExitCodes.Done : throw CliException.Partial("figures");
    }

    private static async Task<int> ConfigureAsync(Invocation call)
    {
        bool isMissing = await IsMissingAsync(call);
        if (isMissing)
        {
            call.Terminal.Note($"There is no share group '{call.Value(Group)}' yet. It will have this configuration.");
        }
        var changes = new QueueChanges(
            Pairs.Parse(call.Value(Set), Set.Name).ToDictionary(pair => pair.Key, pair => pair.Value is "" ? null : pair.Value)
        );
        if (
            !isMissing
            && changes.Configs!.Any(EndsProtection)
            && await TryDescribeAsync(call, call.Value(Group)) is not { Figures.Depth: 0 }
        )
        {
            await LossConfirmation.RequireAsync(call, "This lets retention delete the group's unfinished jobs.");
        }
        return changes.Configs!.Count > 0
            ? await ChangeAsync(call, QueueApi.Configure(call.Value(Group)), "Changed the configuration.", ApiClient.Json(changes))
            : await call.ShowAsync(QueueApi.Configs(call.Value(Group)), all => all.Items.Select(each => $"{each.Name}={each.Value}"));
    }

    /// <summary>Whether a change of a config lets retention delete unfinished jobs.</summary>
    public static bool EndsProtection(KeyValuePair<string, string?> change) =>
        (change.Key, change.Value?.Trim().ToUpperInvariant())
            is
                (ShareConfigs.RetentionWaits, null or "FALSE")
                or
                (ShareConfigs.Overflow, "DELETE");

    private static async Task<int> TakeAsync(Invocation call)
    {
        ApiRoute<TakenJobs> route = QueueApi.Take(
            call.Value(Group),
            call.Value(Topic),
            Decoding.Readable,
            call.Value(Count),
            call.Value(Wait) ?? 0
        );
        IReadOnlyList<string>? topics = (await TryDescribeAsync(call, call.Value(Group)))?.Topics;
        bool isNew = topics is null && await IsMissingAsync(call);
        TakenJobs taken = await call.SendAsync(route);
        if (isNew)
        {
            call.Terminal.Note(
                $"There was no share group '{call.Value(Group)}', so this has started one. If the name is mistyped, "
                    + $"run 'streamcoord {ForeignText.Command("queues delete", call.Value(Group))}'."
            );
        }
        if (topics is [var other, ..] && !topics.Contains(call.Value(Topic)))
        {
            call.Terminal.Note($"The group read '{other}' so far, and now also reads '{call.Value(Topic)}'.");
        }
        call.Print(taken, () =>
            taken
                .Jobs.ToList()
                .ForEach(job => call.Out.WriteLine($"{job.Receipt}\t{job.DeliveryCount}\t{Text(job.Record.Key)}\t{Text(job.Record.Value)}"))
        );
        return ExitCodes.Done;
    }

    private static Task<int> AnswerAsync(Invocation call, Func<string, ApiRoute> route, string done)
    {
        var answer = new JobAnswer(call.Value(Receipt), call.Value(Delay), call.Value(Reason));
        return ChangeAsync(call, route(call.Value(Group)), done, ApiClient.Json(answer));
    }

    private static async Task<int> ResetAsync(Invocation call)
    {
        string to = call.TimeOf(call.Value(To)!);
        QueueSummary? queue = to == "earliest" ? null : await TryDescribeAsync(call, call.Value(Group));
        if (queue is { Figures: null or { Depth: > 0 } })
        {
            await LossConfirmation.AskAsync(
                call,
                $"The group has {Amount(queue.Figures?.Depth, "unfinished job")}. It will skip those before the new start."
            );
        }
        return await ChangeAsync(
            call,
            QueueApi.Reset(call.Value(Group), call.Value(Topic), to).If(SeenOf(call, queue)),
            "Reset the group."
        );
    }

    private static async Task DeleteAsync(Invocation call, string name)
    {
        QueueSummary? queue = await TryDescribeAsync(call, name);
        if (queue is { Figures: null or { Depth: > 0 } } or { Dead: > 0 })
        {
            await LossConfirmation.AskAsync(
                call,
                $"Deleting '{name}' forgets {Amount(queue.Figures?.Depth, "unfinished job")} and {Amount(queue.Dead ?? 0, "dead letter")}."
            );
        }
        await call.SendAsync(QueueApi.Remove(name).If(SeenOf(call, queue)));
        call.Print(new { Group = name }, $"Deleted the group {name}.");
    }

    // A person agrees to give up this many jobs. A script is not asked, so its producers can keep running.
    private static Seen? SeenOf(Invocation call, QueueSummary? queue) =>
        queue?.Figures is { } figures && LossConfirmation.WouldAsk(call)
            ? new(
                QueueApi.Describe(queue.Name),
                new() { ["queue"] = new JsonObject { ["figures"] = new JsonObject { ["depth"] = figures.Depth } } }
            )
            : null;

    private static string Amount(long? count, string noun) => count is null ? $"an unknown number of {noun}s" : Counted.Of(count, noun);

    // The summary is used only for a warning. If the request is refused, the command continues without the warning.
    private static async Task<QueueSummary?> TryDescribeAsync(Invocation call, string name)
    {
        try
        {
            return (await call.SendAsync(QueueApi.Describe(name))).Queue;
        }
        catch (CliException refusal) when (refusal.ExitCode == ExitCodes.Refused)
        {
            return null;
        }
    }

    private static async Task<int> ChangeAsync(Invocation call, ApiRoute route, string done, HttpContent? body = null)
    {
        await call.SendAsync(route, body);
        call.Print(new { Group = call.Value(Group) }, done);
        return ExitCodes.Done;
    }
}
