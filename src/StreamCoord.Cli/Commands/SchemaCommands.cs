using System.CommandLine;
using System.Text.Json.Nodes;
using DiffPlex.DiffBuilder;
using DiffPlex.DiffBuilder.Model;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord schemas</c>.</summary>
internal static class SchemaCommands
{
    private static readonly Argument<string> Name = new("subject") { Description = "The subject, such as orders-value." };
    private static readonly Argument<string?> Scope = new("subject")
    {
        Description = "Default: the whole registry.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<string?> Topic = new("--topic") { Description = "Only the subjects of this topic." };
    private static readonly Option<int?> Version = new("--version", "-v") { Description = "The version. Default: the latest." };
    private static readonly Option<int?> OnlyVersion = new("--version", "-v") { Description = "Only this version. Default: all." };
    private static readonly Option<int?> From = new("--from") { Description = "The version to compare with. Default: the one before." };
    private static readonly Option<bool> Permanent = new("--permanent")
    {
        Description = "Remove what was deleted before. Its records may become unreadable.",
    };
    private static readonly Option<string?> Level = new("--compatibility")
    {
        Description = "none, backward, forward or full, the last three also with _transitive; or default.",
    };
    private static readonly Option<string?> Mode = new("--mode") { Description = "readwrite, readonly, import or default." };

    public static CommandGroup All() =>
        new(
            "schemas",
            "The schema registry.",
            [
                (new Command("list", "List the subjects.") { Topic }, ListAsync),
                (new Command("describe", "Show a subject's versions, references and topics.") { Name, Version }, call =>
                    ShowAsync(call, Lines)
                ),
                (new Command("get", "Print a schema.") { Name, Version }, call =>
                    ShowAsync(call, detail => detail.Text.TrimEnd().Split('\n'))
                ),
                (
                    new Command("sample", "Print a value to edit and produce with --value-format schema.") { Name, Version },
                    PrintSampleAsync
                ),
                (new Command("diff", "Compare two versions.") { Name, Version, From }, CompareAsync),
                .. SchemaFileCommands.All(Name),
                (new Command("config", "Show or change the compatibility level and the mode.") { Scope, Level, Mode }, ConfigureAsync),
                (
                    new Command("delete", "Delete a subject or a version. Its records stay readable.")
                    {
                        Name,
                        OnlyVersion,
                        Permanent,
                        LossConfirmation.Yes,
                    },
                    DeleteAsync
                ),
                (SchemaImportCommand.Create(), SchemaImportCommand.RunAsync),
            ]
        );

    private static SchemaSubject SubjectOf(Invocation call) => new(call.Gateway, call.Value(Name), call.Stop);

    private static Task<SchemaDetail> GetAsync(Invocation call, int? version) => call.SendAsync(SubjectOf(call).Describe(version));

    private static Task<int> ShowAsync(Invocation call, Func<SchemaDetail, IEnumerable<string>> lines) =>
        call.ShowAsync(SubjectOf(call).Describe(call.Value(Version)), lines);

    private static IEnumerable<string> Lines(SchemaDetail detail) =>
        [
            $"Subject {detail.Subject.Name}: compatibility {detail.Subject.Compatibility ?? "-"}, mode {detail.Subject.Mode ?? "-"}",
            .. detail.Subject.Topics.Select(topic => $"Topic {topic}"),
            .. detail.Versions.Select(each => $"Version {each.Number}: id {each.Id}, {each.Type}{(each.IsDeleted ? ", deleted" : "")}"),
            .. detail.References.Select(link => $"References {link.Name}={link.Subject}:{link.Version}"),
            .. detail.ReferencedBy.Select(link => $"Referenced by {link.Subject}:{link.Version}"),
            .. ModelOutput.Lines(detail.Problem),
        ];

    private static async Task<int> ListAsync(Invocation call)
    {
        List<SubjectSummary> subjects = await call.ListAllAsync(SchemaApi.List(call.Value(Topic)));
        var columns = new Columns("SUBJECT", "TYPE", "VERSION", "ID", "COMPATIBILITY", "TOPIC");
        foreach (SubjectSummary each in subjects)
        {
            columns.Add(
                each.Name,
                each.Type,
                each.IsDeleted ? "deleted" : each.Version,
                each.Id,
                each.Compatibility,
                string.Join(',', each.Topics)
            );
        }
        call.Print(subjects, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> PrintSampleAsync(Invocation call)
    {
        SchemaDetail detail = await GetAsync(call, call.Value(Version));
        string sample = detail.Sample
            ?? throw new CliException(ExitCodes.Refused, detail.Problem ?? "No sample can be made of this schema.");
        await call.Out.WriteLineAsync(Invocation.Write(JsonNode.Parse(sample)!));
        return ExitCodes.Done;
    }

    private static async Task<int> CompareAsync(Invocation call)
    {
        SchemaDetail after = await GetAsync(call, call.Value(Version));
        int from = call.Value(From)
            ?? after.Versions.FirstOrDefault(each => each.Number < after.Version.Number)?.Number
            ?? throw new CliException(ExitCodes.Refused, $"There is no version before {after.Version.Number}. Choose one with --from.");
        DiffPaneModel diff = InlineDiffBuilder.Diff((await GetAsync(call, from)).Text, after.Text, ignoreWhiteSpace: false);
        string[] lines =
        [
            $"--- version {from}",
            $"+++ version {after.Version.Number}",
            .. diff.Lines.Select(line => SignOf(line.Type) + ForeignText.OneLine(line.Text)),
        ];
        call.Print(lines, () => Array.ForEach(lines, call.Out.WriteLine));
        return ExitCodes.Done;

        static char SignOf(ChangeType change) =>
            change == ChangeType.Inserted ? '+'
            : change == ChangeType.Deleted ? '-'
            : ' ';
    }

    private static async Task<int> ConfigureAsync(Invocation call)
    {
        var subject = new SchemaSubject(call.Gateway, call.Value(Scope) ?? "", call.Stop);
        await subject.ConfigureAsync(call.Value(Level), call.Value(Mode));
        (string level, string mode) = await subject.ReadSettingsAsync();
        call.Print(new JsonObject { ["compatibility"] = level, ["mode"] = mode }, $"Compatibility {level}, mode {mode}.");
        return ExitCodes.Done;
    }

    private static async Task<int> DeleteAsync(Invocation call)
    {
        (string name, int? version) = (call.Value(Name), call.Value(OnlyVersion));
        string what = $"{(version is null ? "" : $"version {version} of ")}subject '{name}'";
        SchemaDetail? shown =
            call.Value(Permanent) && LossConfirmation.WouldAsk(call) ? await call.FindAsync(SubjectOf(call).Describe()) : null;
        Seen? seen = shown is null ? null : Seen.Schema(shown, shown.Versions.FirstOrDefault(each => each.Number == version));
        if (call.Value(Permanent))
        {
            await LossConfirmation.RequireAsync(call, $"This permanently deletes {what}. Its records may become unreadable.");
        }
        await call.SendAsync(SubjectOf(call).Remove(version, call.Value(Permanent)).If(seen));
        call.Print(new JsonObject { ["deleted"] = name, ["version"] = version }, $"Deleted {what}.");
        return ExitCodes.Done;
    }
}
