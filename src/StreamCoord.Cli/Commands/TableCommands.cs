using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that show, verify and delete the Iceberg tables of topics.</summary>
internal static class TableCommands
{
    private static readonly Argument<string> Topic = new("topic") { Description = "The table's topic." };

    private static readonly Argument<string?> AnyTopic = new("topic")
    {
        Description = "Only this topic's table.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> Errors = new("--errors") { Description = "Show bad records and their reasons instead." };

    public static CommandGroup All() =>
        new(
            "tables",
            "Topics as Iceberg tables.",
            [
                TableCreateCommand.Create(),
                (new Command("list", "List the tables with their rows, files, lag and bad records."), ListAsync),
                (new Command("describe", "Show a table's state, columns and gaps.") { Topic }, DescribeAsync),
                (new Command("rows", "Show a table's ten newest rows.") { Topic, Errors }, ShowRowsAsync),
                (
                    new Command("attach", "Print the lines with which PyIceberg, Trino and other engines read a table.") { Topic },
                    AttachAsync
                ),
                (new Command("verify", "Let a silo read and check the files of the tables.") { AnyTopic }, VerifyAsync),
                (
                    new Command("delete", "Delete a table. If its topic still asks for one, it is built again from the log.")
                    {
                        Topic,
                        LossConfirmation.Yes,
                    },
                    DeleteAsync
                ),
            ]
        );

    public static void Print(TextWriter output, IReadOnlyList<TableColumn> all)
    {
        var columns = new Columns("COLUMN", "TYPE");
        all.ToList().ForEach(column => columns.Add(column.Name, column.Type));
        columns.WriteTo(output);
    }

    private static async Task<int> ListAsync(Invocation call)
    {
        IReadOnlyList<TableSummary> all = (await call.SendAsync(TableApi.List())).Items;
        call.Print(all, () => Print(call, all));
        return ExitCodeOf(all);
    }

    private static async Task<int> DescribeAsync(Invocation call)
    {
        TableDetail detail = await call.SendAsync(TableApi.Describe(call.Value(Topic)));
        call.Print(detail, () =>
        {
            Print(call, [detail.Table]);
            foreach (TableGap gap in detail.Gaps)
            {
                call.Out.WriteLine($"Gap at {DateTimeOffset.FromUnixTimeMilliseconds(gap.AtMs):u}: {gap.Message}");
            }
            if (detail.Partitioning is "day" or "hour")
            {
                call.Out.WriteLine($"Partitioned by the {detail.Partitioning} of kafka_timestamp.");
            }
            call.Out.WriteLine();
            Print(call.Out, detail.Columns);
            PrintRest(call, detail.Rest ?? []);
        });
        return ExitCodeOf([detail.Table]);
    }

    private static int ExitCodeOf(IReadOnlyList<TableSummary> tables) =>
        tables.Any(table => table.Lag is null) ? throw CliException.Partial("figures") : ExitCodes.Done;

    private static void PrintRest(Invocation call, IReadOnlyList<TableRestField> rest)
    {
        if (rest.Count > 0)
        {
            var columns = new Columns("IN KAFKA_REST", "REASON", "ROWS");
            rest.ToList().ForEach(each => columns.Add(each.Field is "" ? "(the whole value)" : each.Field, each.Reason, each.Rows));
            call.Out.WriteLine();
            columns.WriteTo(call.Out);
            call.Out.WriteLine($"For plain JSON, 'streamcoord tables create {call.Value(Topic)}' proposes more columns.");
        }
    }

    private static async Task<int> ShowRowsAsync(Invocation call)
    {
        TableRowSample sample = await call.SendAsync(TableApi.Rows(call.Value(Topic), call.Value(Errors) ? "errors" : null));
        var columns = new Columns([.. sample.Columns]);
        sample
            .Rows.ToList()
            .ForEach(row =>
                columns.Add([.. row.Select(cell => string.Concat((cell ?? "null").Select(each => char.IsControl(each) ? ' ' : each)))])
            );
        call.Print(sample, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> AttachAsync(Invocation call)
    {
        TableDetail detail = await call.SendAsync(TableApi.Describe(call.Value(Topic)));
        AuthorityFile? authorities = call.Gateway.Address.Scheme == Uri.UriSchemeHttps ? await AuthorityFile.ReadAsync(call) : null;
        bool logsIn = (await call.SendAsync(AccessApi.Me())).IsSignedIn;
        IReadOnlyList<(string Engine, string Lines)> readers = TableReaders.For(
            call.Gateway.Address,
            detail.Table.Topic,
            logsIn,
            authorities?.Path
        );
        call.Print(
            new JsonObject(readers.Select(each => KeyValuePair.Create(each.Engine, (JsonNode?)each.Lines))),
            string.Join("\n\n", readers.Select(each => $"{each.Engine}:\n{each.Lines}")).Split('\n')
        );
        if (authorities?.Advice is { } advice)
        {
            call.Terminal.Note(advice);
        }
        return ExitCodes.Done;
    }

    private static async Task<int> VerifyAsync(Invocation call)
    {
        IEnumerable<string> topics = call.Value(AnyTopic) is { } one
            ? [one]
            : (await call.SendAsync(TableApi.List())).Items.Select(table => table.Topic);
        List<TableVerification> all = [];
        foreach (string topic in topics)
        {
            all.Add(await call.SendAsync(TableApi.Verify(topic)));
        }
        string[] problems = [.. all.SelectMany(each => each.Problems.Select(problem => $"{each.Topic}: {problem}"))];
        string intact = $"Intact: {Counted.Of(all.Sum(each => each.Files), "file")}, {Amounts.Size(all.Sum(each => each.SizeBytes))}.";
        string[] advice = problems is []
            ? []
            : ["Restore the others, or build a table again from its topic with 'streamcoord tables delete'."];
        call.Print(all, [.. problems, intact, .. advice]);
        return problems is [] ? ExitCodes.Done : ExitCodes.Damaged;
    }

    private static async Task<int> DeleteAsync(Invocation call)
    {
        TopicUsage? usage = await TopicListCommands.FindUsageAsync(call, call.Value(Topic));
        TableSummary table = (await call.SendAsync(TableApi.Describe(call.Value(Topic)))).Table;
        await LossConfirmation.RequireAsync(
            call,
            $"This deletes {Counted.Of(table.Rows, "row")}. Those whose records the topic no longer has are lost."
        );
        await call.SendAsync(TableApi.Remove(call.Value(Topic)).If(Seen.Topic(usage)));
        call.Print(
            table,
            $"Deleted the table of '{table.Topic}'.{(table.Mode == "off" ? "" : " It is being built again from the topic.")}"
        );
        return ExitCodes.Done;
    }

    private static void Print(Invocation call, IReadOnlyList<TableSummary> tables)
    {
        var columns = new Columns("TOPIC", "MODE", "STATE", "ROWS", "FILES", "SIZE", "LAG", "BAD RECORDS");
        foreach (TableSummary each in tables)
        {
            columns.Add(
                each.Topic,
                each.Mode,
                each.State,
                each.Rows,
                each.Files,
                Amounts.Size(each.SizeBytes),
                each.Lag ?? (object)"unknown",
                each.BadRecords
            );
        }
        columns.WriteTo(call.Out);
        foreach (TableSummary failing in tables.Where(each => each.Problem is not null))
        {
            call.Out.WriteLine($"{failing.Topic}: {failing.Problem}");
        }
    }
}
