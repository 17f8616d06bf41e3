using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>Lists, undoes and purges deletions and resets.</summary>
internal static class UndoCommand
{
    private static readonly Argument<string?> Id = new("id")
    {
        Description = "The change to undo. Without it, the changes are listed. A znode's path lists those that removed it.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> As = new("--as") { Description = "Another name for the topic, or path for the subtree." };
    private static readonly Option<string?> Since = new("--since") { Description = "Only the znodes that were deleted from this time on." };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show what would happen." };
    private static readonly Option<bool> Overwrite = new("--overwrite") { Description = "Also replace offsets that were committed since." };
    private static readonly Option<bool> Purge = new("--purge") { Description = "Delete the kept topic permanently instead." };

    public static Command Create() =>
        new("undo", "Bring back a deleted topic, a group's offsets, a queue or a subtree of znodes.")
        {
            Id,
            As,
            Since,
            DryRun,
            Overwrite,
            Purge,
            LossConfirmation.Yes,
        };

    public static Task<int> RunAsync(Invocation call) =>
        (
            call.Value(Id),
            call.Value(Purge),
            ShapesUndo: (call.Value(As) ?? call.Value(Since)) is not null || call.Value(Overwrite) || call.Value(DryRun)
        ) switch
        {
            (null or ['/', ..], false, false) => ListAsync(call),
            (null or ['/', ..], _, _) => throw CliException.Usage("Give the id of a change. 'streamcoord undo' lists them."),
            (_, true, true) => throw CliException.Usage("--purge cannot be combined with --as, --since, --overwrite or --dry-run."),
            ({ } id, true, _) => PurgeAsync(call, id),
            ({ } id, false, _) => UndoAsync(call, id),
        };

    private static async Task<int> ListAsync(Invocation call)
    {
        UndoList list = await call.SendAsync(UndoApi.List(path: call.Value(Id)));
        call.Print(list.Items, () =>
        {
            if (list is ([], []))
            {
                call.Out.WriteLine("There is nothing to undo.");
                return;
            }
            var columns = new Columns("ID", "TIME", "CHANGE", "BY", "UNTIL");
            foreach (UndoableChange change in list.Items)
            {
                columns.Add(
                    change.Id,
                    Show(change.Timestamp),
                    change.Description,
                    change.Actor?.Describe() ?? "unknown",
                    Show(change.Until)
                );
            }
            columns.WriteTo(call.Out);
        });
        return list.Gaps.Count == 0 ? ExitCodes.Done : throw new CliException(ExitCodes.Refused, string.Join(' ', list.Gaps));
    }

    private static async Task<int> UndoAsync(Invocation call, string id)
    {
        string? since = call.Value(Since) is { } time ? call.TimeOf(time) : null;
        ApiRoute<UndoPlan> preview = UndoApi.Plan(id, call.Value(As), since);
        UndoPlan plan = await call.SendAsync(preview);
        string[] lines = [.. plan.Effects.Append(plan.Overwrites).OfType<string>().Select(ForeignText.OneLine)];
        if (call.Value(DryRun))
        {
            call.Print(plan, lines);
            return ExitCodes.Done;
        }
        await LossConfirmation.AskAsync(call, string.Join(call.Out.NewLine, lines));
        bool overwrites = call.Value(Overwrite) || (LossConfirmation.WouldAsk(call) && plan.Overwrites is not null);
        if (plan.Overwrites is not null && !overwrites)
        {
            throw new CliException(ExitCodes.Refused, "Nothing was changed. To replace the newer offsets, add --overwrite.");
        }
        UndoPlan done = await call.SendAsync(
            UndoApi.Run(id, plan.Name, overwrites, since).If(LossConfirmation.WouldAsk(call) ? Seen.Undo(preview, plan) : null)
        );
        call.Print(done, ForeignText.OneLine($"Restored {done.Change.Subject.Kind} {done.Name}."));
        return ExitCodes.Done;
    }

    private static async Task<int> PurgeAsync(Invocation call, string id)
    {
        UndoList list = await call.SendAsync(UndoApi.List(kind: "topic"));
        UndoableChange? kept = list.Items.FirstOrDefault(change => change.Id == id);
        // For an id that a complete list lacks, the silo explains the refusal.
        if (kept is not null || list.Gaps.Count > 0)
        {
            string topic = kept is null ? id : $"{kept.Subject.Name} that was deleted at {Show(kept.Timestamp)}";
            await LossConfirmation.RequireAsync(
                call,
                $"This permanently deletes the records of the topic {topic}. 'streamcoord undo {id} --dry-run' shows its size."
            );
        }
        await call.SendAsync(UndoApi.Purge(id));
        call.Print(new JsonObject { ["purged"] = id }, $"Purged {id}.");
        return ExitCodes.Done;
    }

    private static string Show(long timestampMs) => $"{DateTimeOffset.FromUnixTimeMilliseconds(timestampMs):u}";
}
