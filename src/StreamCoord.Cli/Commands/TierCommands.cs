using System.CommandLine;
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

    public static CommandGroup All() =>
        new(
            "tier",
            "Records in a bucket or directory.",
            [
                (
                    new Command("status", "Show the local and remote bytes. For one topic, also why bytes are still local.") { Topic },
                    StatusAsync
                ),
                (new Command("verify", "Let a silo download and check every object.") { Topic }, VerifyAsync),
                (new Command("release-backups", "Stop keeping objects for the existing backups."), ReleaseAsync),
            ]
        );

    private static string PathOf(string topic) => $"/v1/topics/{ApiClient.Escape(topic)}/tier";

    private static async Task<int> StatusAsync(Invocation call)
    {
        if (call.Value(Topic) is not { } topic)
        {
            return Print(call, await call.Gateway.GetAsync<TierSummary>("/v1/tier", call.Stop));
        }
        IReadOnlyList<TierPartitionDetail> all = (await call.Gateway.GetAsync<Page<TierPartitionDetail>>(PathOf(topic), call.Stop)).Items;
        var columns = new Columns("PARTITION", "START", "LOCAL START", "REMOTE END", "LOCAL", "REMOTE", "TO UPLOAD", "WHY LOCAL");
        foreach (TierPartitionDetail each in all)
        {
            columns.Add(
                each.Partition,
                each.StartOffset,
                each.LocalStartOffset,
                each.RemoteEndOffset,
                ModelOutput.Size(each.LocalBytes),
                ModelOutput.Size(each.RemoteBytes),
                ModelOutput.Size(each.PendingBytes),
                each.Reason
            );
        }
        call.Print(
            all,
            all.Count == 0
                ? () => call.Out.WriteLine($"Topic '{topic}' is not tiered, or has no leaders yet.")
                : () => columns.WriteTo(call.Out)
        );
        return ExitCodes.Done;
    }

    private static int Print(Invocation call, TierSummary tier)
    {
        var columns = new Columns("TOPIC", "PARTITIONS", "LOCAL", "REMOTE", "TO UPLOAD");
        tier.Topics.ToList()
            .ForEach(each =>
                columns.Add(
                    each.Name,
                    each.Partitions,
                    ModelOutput.Size(each.LocalBytes),
                    ModelOutput.Size(each.RemoteBytes),
                    ModelOutput.Size(each.PendingBytes)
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
        return ExitCodes.Done;
    }

    private static async Task<int> VerifyAsync(Invocation call)
    {
        // All topics are asked, because the status leaves out those without a leader.
        IEnumerable<string> topics = call.Value(Topic) is { } one
            ? [one]
            : (await call.ListAllAsync<TopicSummary>("/v1/topics")).Select(each => each.Name);
        List<TierVerification> all = [];
        foreach (string topic in topics)
        {
            all.Add(await call.Gateway.SendAsync<TierVerification>(HttpMethod.Post, $"{PathOf(topic)}:verify", null, call.Stop));
        }
        string[] problems = [.. all.SelectMany(each => each.Problems.Select(problem => $"{each.Topic}: {problem}"))];
        string intact =
            $"Intact: {Counted.Of(all.Sum(each => each.Objects), "object")}, {ModelOutput.Size(all.Sum(each => each.SizeBytes))}.";
        call.Print(all, string.Join(call.Out.NewLine, [.. problems, intact]));
        return problems.Length == 0 ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static async Task<int> ReleaseAsync(Invocation call) =>
        await call.Terminal.ConfirmAsync(
            "The existing scheduled backups will lose the records that retention or compaction removes.",
            call.Stop
        )
            ? Print(call, await call.Gateway.SendAsync<TierSummary>(HttpMethod.Delete, "/v1/tier/backups", null, call.Stop))
            : ExitCodes.Refused;
}
