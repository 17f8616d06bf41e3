using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Proposes a table's columns from the topic's records, and creates it or adds them.</summary>
internal static class TableCreateCommand
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The table's topic." };
    private static readonly Option<string?> Mode = new Option<string?>("--mode")
    {
        Description = "A row for each record, or for each key. Default: upsert if the topic is compacted.",
    }.AcceptOnlyFromAmong("append", "upsert");
    private static readonly Option<string?> PartitionBy = new Option<string?>("--partition-by")
    {
        Description = "The partitions of an append table. Default for a new one: day.",
    }.AcceptOnlyFromAmong("day", "hour", "none");
    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Only show the proposal. With --output json, it has the schema.",
    };

    public static (Command, CommandLine.CommandAction) Create() =>
        (
            new Command("create", "Propose columns for a topic's records, and create its table or add them.")
            {
                Topic,
                Mode,
                PartitionBy,
                DryRun,
                LossConfirmation.Yes,
            },
            RunAsync
        );

    private static async Task<int> RunAsync(Invocation call)
    {
        string topic = call.Value(Topic);
        TableProposal proposal = await call.SendAsync(TableApi.Propose(topic, call.Value(Mode)));
        if ((call.Value(Mode) ?? proposal.Mode) != proposal.Mode)
        {
            throw new CliException(
                ExitCodes.Refused,
                $"Topic '{topic}' has an {proposal.Mode} table. To change its mode, set streamcoord.table=off and run 'tables delete'."
            );
        }
        call.Print(proposal, () =>
        {
            if (proposal.Columns.Count > 0)
            {
                TableCommands.Print(call.Out, proposal.Columns);
                call.Out.WriteLine();
            }
            proposal.Notes.ToList().ForEach(call.Out.WriteLine);
        });
        await (call.Value(DryRun) ? Task.CompletedTask : ApplyAsync(call, topic, proposal));
        return ExitCodes.Done;
    }

    private static async Task ApplyAsync(Invocation call, string topic, TableProposal proposal)
    {
        await call.Out.FlushAsync(call.Stop);
        // Turning a table on again also applies its retention.
        RecordLoss loss = await call.SendAsync(
            TopicApi.PreviewConfigs(topic),
            ApiClient.Json(TableCreation.ChangesOf(proposal, call.Value(PartitionBy)))
        );
        string effect = $"This {(proposal.Exists ? "changes" : "creates")} the table.";
        await (
            loss.Warning is not null ? LossConfirmation.RequireAsync(call, $"{effect} {loss.Warning}")
            : proposal.Columns.Count > 0 ? LossConfirmation.AskAsync(call, effect)
            : Task.CompletedTask
        );
        await TableCreation.ApplyAsync(call.Gateway, topic, proposal, call.Value(PartitionBy), call.Stop);
        call.Terminal.Note($"The table is being written. 'streamcoord tables attach {topic}' shows how to query it.");
    }
}
