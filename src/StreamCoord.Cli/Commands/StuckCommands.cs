using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary>The commands of <c>streamcoord groups</c> that show and skip the records at which hosted consumers wait.</summary>
internal static class StuckCommands
{
    private static readonly Argument<string> Group = new("group") { Description = "The group." };
    private static readonly Argument<string> Record = new("record") { Description = "As 'stuck' prints it, such as orders:0:17." };

    public static (Command, CommandLine.CommandAction)[] All() =>
        [
            (new Command("stuck", "List the records at which hosted consumers wait, with their app and error.") { Group }, ListAsync),
            (
                new Command("skip", "Make a running consumer skip the record at which it waits.") { Group, Record, LossConfirmation.Yes },
                SkipAsync
            ),
        ];

    /// <summary>Points to a group's stuck records and dead letters, if it has any.</summary>
    public static async Task NoteAsync(Invocation call, string group)
    {
        try
        {
            if (await call.FindAsync(GroupApi.Stuck(group)) is { Total: > 0 } stuck)
            {
                Note($"waits at {Counted.Of(stuck.Total, "record")}", "groups stuck");
            }
            if (await call.FindAsync(GroupApi.Describe(group)) is { Dead: > 0 and { } dead })
            {
                Note($"has {Counted.Of(dead, "dead letter")}", "groups dead");
            }
        }
        catch (CliException failure) when (failure.Status is not null)
        {
            call.Terminal.Note($"The group's stuck records and dead letters are unknown. {failure.Message}");
        }

        void Note(string fact, string command) =>
            call.Terminal.Note($"The group {fact}. Run 'streamcoord {ForeignText.Command(command, group)}'.");
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        List<StuckSummary> records = await call.ListAllAsync(GroupApi.Stuck(call.Value(Group)));
        var columns = new Columns("RECORD", "APP", "HOST", "SECONDS", "FAILURES", "REASON");
        foreach (StuckSummary each in records)
        {
            columns.Add(
                $"{each.Topic}:{each.Partition}:{each.Offset}",
                ForeignText.OneLine(each.ClientId),
                ForeignText.OneLine(each.Host),
                each.AgeSeconds,
                each.Failures,
                each.Reason is null ? null : ForeignText.OneLine(each.Reason)
            );
        }
        call.Print(records, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> SkipAsync(Invocation call)
    {
        (string group, string id) = (call.Value(Group), call.Value(Record));
        if (
            id.Split(':') is not [var topic, var second, var third]
            || !int.TryParse(second, out int partition)
            || !long.TryParse(third, out long offset)
        )
        {
            throw CliException.Usage($"Name the record as topic:partition:offset, not as '{id}'. 'streamcoord groups stuck' prints it.");
        }
        await LossConfirmation.RequireAsync(call, $"Group '{group}' will never handle {id}.");
        await call.SendAsync(GroupApi.Skip(group, topic, partition, offset));
        call.Print(new PartitionOffset(topic, partition, offset), $"Group {group} has skipped {id}.");
        return ExitCodes.Done;
    }
}
