using System.CommandLine;
using System.Net;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that show and check tiered storage.</summary>
internal static class TierCommands
{
    private static readonly Argument<string?> Topic = new("topic")
    {
        Description = "Default: all tiered topics.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Argument<string> DamagedTopic = new("topic") { Description = "The topic." };
    private static readonly Option<bool> Delete = new("--delete") { Description = "Delete them, once no existing backup keeps them." };
    private static readonly Option<bool> Missing = new("--missing") { Description = "Only those that the backup target no longer lists." };

    public static CommandGroup All() =>
        new(
            "tier",
            "Records in a bucket or directory.",
            [
                (
                    new Command("status", "Show the local and remote bytes, and for a topic why some are local. Exits with 1 on a problem.")
                    {
                        Topic,
                    },
                    StatusAsync
                ),
                (
                    new Command("verify", "Let a silo check records and tables, and upload damaged records again from a disk.") { Topic },
                    VerifyAsync
                ),
                (
                    new Command("discard-damaged", "Give up the damaged records that no disk has, so that readers skip them.")
                    {
                        DamagedTopic,
                        LossConfirmation.Yes,
                    },
                    DiscardAsync
                ),
                (
                    new Command("unexplained", "List the objects that the cluster does not account for.") { Delete, LossConfirmation.Yes },
                    ListUnexplainedAsync
                ),
                (
                    new Command("release-backups", "Stop keeping objects for the existing backups.") { Missing, LossConfirmation.Yes },
                    ReleaseAsync
                ),
            ]
        );

    private static async Task<int> StatusAsync(Invocation call)
    {
        if (call.Value(Topic) is not { } topic)
        {
            TierSummary tier = await call.SendAsync(TierApi.Status());
            Print(call, tier);
            return tier.Problems.Count == 0 ? ExitCodes.Done : ExitCodes.Refused;
        }
        Page<TierPartitionDetail> page = await call.SendAsync(TierApi.Partitions(topic));
        IReadOnlyList<TierPartitionDetail> all = page.Items;
        var columns = new Columns("PARTITION", "START", "LOCAL START", "REMOTE END", "LOCAL", "REMOTE", "TO UPLOAD", "WHY LOCAL");
        foreach (TierPartitionDetail each in all)
        {
            columns.Add(
                each.Partition,
                each.StartOffset,
                each.LocalStartOffset,
                each.RemoteEndOffset,
                Amounts.Size(each.LocalBytes),
                Amounts.Size(each.RemoteBytes),
                Amounts.Size(each.PendingBytes),
                each.Reason
            );
        }
        call.Print(all, page.Total == 0 ? () => call.Out.WriteLine($"Topic '{topic}' is not tiered.") : () => columns.WriteTo(call.Out));
        IReadOnlyList<string> problems = page.Total == 0 ? [] : await ListProblemsAsync(call);
        problems.ToList().ForEach(problem => call.Terminal.Note(problem));
        return all.Count < page.Total ? throw CliException.Partial("partitions")
            : problems.Count == 0 ? ExitCodes.Done
            : ExitCodes.Refused;
    }

    private static async Task<IReadOnlyList<string>> ListProblemsAsync(Invocation call)
    {
        try
        {
            return (await call.SendAsync(TierApi.Status())).Problems;
        }
        catch (CliException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
        {
            // A topic's users may see its partitions, but not the whole tier.
            return [];
        }
    }

    private static void Print(Invocation call, TierSummary tier)
    {
        var columns = new Columns("TOPIC", "PARTITIONS", "LOCAL", "REMOTE", "TO UPLOAD");
        tier.Topics.ToList()
            .ForEach(each =>
                columns.Add(
                    each.Name,
                    each.Partitions,
                    Amounts.Size(each.LocalBytes),
                    Amounts.Size(each.RemoteBytes),
                    Amounts.Size(each.PendingBytes)
                )
            );
        call.Print(tier, () =>
        {
            if (tier.Location is null)
            {
                call.Out.WriteLine("This silo has no tier. Start it with --tier.");
                return;
            }
            call.Out.WriteLine($"Tier: {tier.Location}");
            call.Out.WriteLine(
                tier.Backups > 0
                    ? $"Objects are kept for {Counted.Of(tier.Backups, "backup")}."
                    : "No backup refers to it, so it cannot restore a lost cluster. Set Backup:Schedule."
            );
            columns.WriteTo(call.Out);
            tier.Problems.ToList().ForEach(call.Out.WriteLine);
        });
    }

    private static async Task<int> VerifyAsync(Invocation call)
    {
        // All topics are asked, because the status leaves out those without a leader.
        IEnumerable<string> topics = call.Value(Topic) is { } one
            ? [one]
            : (await call.ListAllAsync(TopicApi.List())).Select(each => each.Name);
        IReadOnlyList<TableSummary> tables = (await call.FindAsync(TableApi.List()))?.Items ?? [];
        List<TierVerification> all = [];
        foreach (string topic in topics)
        {
            TierVerification log = await call.SendAsync(TierApi.Verify(topic));
            TableVerification table = tables.Any(each => each.Topic == topic)
                ? await call.SendAsync(TableApi.Verify(topic))
                : new(topic, 0, 0, []);
            all.Add(
                log with
                {
                    Objects = log.Objects + table.Files,
                    SizeBytes = log.SizeBytes + table.SizeBytes,
                    Problems = [.. log.Problems, .. table.Problems.Select(problem => $"Its table: {problem}")],
                }
            );
        }
        string[] problems = [.. all.SelectMany(each => each.Problems.Select(problem => $"{each.Topic}: {problem}"))];
        string intact = $"Intact: {Counted.Of(all.Sum(each => each.Objects), "object")}, {Amounts.Size(all.Sum(each => each.SizeBytes))}.";
        call.Print(all, [.. problems, intact]);
        return problems.Length == 0 ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static async Task<int> DiscardAsync(Invocation call)
    {
        string topic = call.Value(DamagedTopic);
        TierVerification found = await call.SendAsync(TierApi.Verify(topic));
        if (found.Problems.Count > 0)
        {
            string warning = "The damaged records that no disk has will be lost. In a compacted topic, older values may take their place.";
            await LossConfirmation.RequireAsync(call, string.Join(call.Out.NewLine, [.. found.Problems, warning]));
            found = await call.SendAsync(TierApi.DiscardDamaged(topic));
        }
        call.Print(found, found.Problems.DefaultIfEmpty("No object is damaged."));
        return found.Unresolved == 0 ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static async Task<int> ListUnexplainedAsync(Invocation call)
    {
        UnexplainedObjects found = await call.SendAsync(TierApi.FindUnexplained());
        if (!call.Value(Delete) || found.Objects == 0)
        {
            call.Print(found, [.. found.Keys, $"Unexplained: {Describe(found)}."]);
            return ExitCodes.Done;
        }
        await LossConfirmation.RequireAsync(
            call,
            $"This deletes {Describe(found)}. After a rollback or a loss of znodes, they hold the newer records."
        );
        found = await call.SendAsync(TierApi.RemoveUnexplained().If(Seen.Unexplained(found)));
        call.Print(found, $"Deleting {Describe(found)}, once no existing backup keeps them.");
        return ExitCodes.Done;

        static string Describe(UnexplainedObjects all) => $"{Counted.Of(all.Objects, "object")} with {Amounts.Size(all.SizeBytes)}";
    }

    private static async Task<int> ReleaseAsync(Invocation call)
    {
        await LossConfirmation.RequireAsync(
            call,
            $"The {(call.Value(Missing) ? "missing" : "existing")} scheduled backups "
                + "will lose the records that retention or compaction removes."
        );
        Print(call, await call.SendAsync(call.Value(Missing) ? TierApi.ReleaseMissingBackups() : TierApi.ReleaseBackups()));
        return ExitCodes.Done;
    }
}
