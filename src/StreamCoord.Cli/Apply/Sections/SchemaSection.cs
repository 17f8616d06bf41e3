using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Apply;

/// <summary>What a file says about a subject. A null level stays as it is.</summary>
internal sealed record WantedSchema(string Type, string Text, IReadOnlyList<SchemaLink> References, string? Level);

/// <summary>Subjects of the schema registry. A subject matches if any of its versions is the file's schema.</summary>
internal sealed class SchemaSection(Target target) : Section<WantedSchema, SchemaDetail>(target, "schemas", "schema")
{
    private const int ReferenceDepthMax = 50;

    private static readonly string[] Types = ["avro", "protobuf", "json"];
    private static readonly string[] Levels =
    [
        "backward",
        "backward_transitive",
        "forward",
        "forward_transitive",
        "full",
        "full_transitive",
        "none",
    ];

    // For each listed subject of the comparison in progress: how many stages must precede its new version, or null if it needs none.
    private readonly Dictionary<string, int?> _stageOf = [];

    public override void Read(YamlValue content)
    {
        foreach (YamlValue subject in content.Entries())
        {
            YamlFields fields = subject.Fields("type", "schema", "references", "compatibility");
            YamlValue schema = fields.Required("schema");
            var wanted = new WantedSchema(
                ReadWord(fields.Required("type"), Types),
                // A checkout on Windows has other line endings, which must not make another version.
                (schema.IsMapping ? new Reference(schema).Read() : schema.Text())
                    .Replace("\r\n", "\n", StringComparison.Ordinal)
                    .Replace('\r', '\n'),
                [.. fields["references"]?.Items().Select(ReadLink) ?? []],
                fields["compatibility"] is { } level ? ReadWord(level, Levels) : null
            );
            subject.Require(subject.Key == "" ? "The subject's name is empty." : null);
            Add(subject.Key, wanted, subject);
        }
    }

    public override async Task<JsonNode> ExportAsync()
    {
        IReadOnlyDictionary<string, SchemaDetail> all = await FindAsync([
            .. (await Call.ListAllAsync(SchemaApi.List())).Where(subject => !subject.IsInferred).Select(subject => subject.Name),
        ]);
        JsonObject subjects = [];
        foreach ((string name, SchemaDetail detail) in all.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            // Another cluster numbers its versions differently, so a reference to the latest version names none.
            IEnumerable<string> links = detail.References.Select(link =>
                $"{link.Name}={link.Subject}"
                + (all.GetValueOrDefault(link.Subject)?.Version.Number == link.Version ? "" : $":{link.Version}")
            );
            subjects[name] = Without.Nulls(
                new()
                {
                    ["type"] = detail.Version.Type.ToLowerInvariant(),
                    ["compatibility"] = detail.Subject.Compatibility?.ToLowerInvariant(),
                    ["references"] = detail.References is [] ? null : new JsonArray([.. links]),
                    ["schema"] = detail.Text,
                }
            );
        }
        return subjects;
    }

    protected override async Task<IReadOnlyDictionary<string, SchemaDetail>> FindAsync(IReadOnlyList<string> names)
    {
        Dictionary<string, SchemaDetail> present = await Target.FindEachAsync(names, async name =>
            await Call.FindAsync(SchemaApi.Describe(name)) is { Subject.IsDeleted: false } detail ? detail : null
        );
        string[] listed = [.. names.Where(Lists)];
        HashSet<string> matching =
        [
            .. listed.Zip(await Target.SelectAsync(listed, HasAsync)).Where(each => each.Second).Select(each => each.First),
        ];
        _stageOf.Clear();
        Array.ForEach(listed, name => StageOf(name, depth: 0));
        return present;

        async Task<bool> HasAsync(string name) =>
            present.ContainsKey(name)
            && WantedOf(name) is var wanted
            && await SubjectOf(name).HasAsync(wanted.Type, wanted.Text, wanted.References);

        // A subject that refers to the latest version of another needs a new version whenever that one gets one.
        int? StageOf(string name, int depth)
        {
            if (depth > ReferenceDepthMax)
            {
                throw CliException.Usage($"The references of the schema '{name}' form a circle. Name a version in one of them.");
            }
            if (!_stageOf.TryGetValue(name, out int? stage))
            {
                stage = WantedOf(name)
                    .References.Where(link => Lists(link.Subject) && (link.Version < 0 || !Has(link)))
                    .Max(link => StageOf(link.Subject, depth + 1) + 1);
                _stageOf[name] = stage ??= matching.Contains(name) ? null : 0;
            }
            return stage;
        }

        bool Has(SchemaLink link) => present.GetValueOrDefault(link.Subject)?.Version.Number >= link.Version;
    }

    // After a deletion, the next version has another number, or else another time.
    protected override string IdentityOf(SchemaDetail present) =>
        present.Versions.Last(version => !version.IsDeleted) is var oldest ? $"{oldest.Number}@{oldest.Timestamp}" : "";

    protected override async Task<Step> CreateAsync(string name, WantedSchema wanted)
    {
        Step step = (await PlanAsync(name, wanted, present: null))!;
        return step with
        {
            Kind = StepKind.Create,
            Run = async () =>
            {
                await step.Run();
                return IdentityOf(await Call.SendAsync(SchemaApi.Describe(name)));
            },
        };
    }

    protected override Task<Step?> ChangeAsync(string name, WantedSchema wanted, SchemaDetail present) => PlanAsync(name, wanted, present);

    protected override async Task<Step> DeleteAsync(string name, SchemaDetail present)
    {
        await Target.RequireAsync("DELETE", schema: name);
        return present.ReferencedBy.FirstOrDefault(link => !Pruned.Contains(link.Subject)) is { } referrer
            ? throw Target.Obstacle($"The subject '{referrer.Subject}' refers to it. List it again, or delete that subject.")
            : new Step(StepKind.Delete, [], () => SubjectOf(name).DeleteAsync(version: null, isPermanent: false))
            {
                Basis = $"{present.Version.Number}",
                Remarks = ["This is a soft deletion, so its records stay readable."],
                // A schema can refer only to older ones, and those must be deleted after it.
                Stage = -present.Version.Id,
            };
    }

    private static string ReadWord(YamlValue value, string[] words) =>
        words.Contains(value.Text(), StringComparer.OrdinalIgnoreCase)
            ? value.Text().ToUpperInvariant()
            : throw value.Refuse($"'{value.Key}' is '{value.Text()}': expected one of {string.Join(", ", words)}.");

    private static SchemaLink ReadLink(YamlValue link) =>
        link.Text().Contains('=', StringComparison.Ordinal)
            ? SchemaSubject.ParseReference(link.Text())
            : throw link.Refuse($"'{link.Text()}' is not a reference of the form name=subject or name=subject:version.");

    private SchemaSubject SubjectOf(string name) => new(Call.Gateway, name, Call.Stop);

    private async Task<Step?> PlanAsync(string name, WantedSchema wanted, SchemaDetail? present)
    {
        SchemaSubject subject = SubjectOf(name);
        int? stage = _stageOf[name];
        string? inForce = wanted.Level is null ? null : present?.Subject.Compatibility ?? (await subject.ReadSettingsAsync()).Level;
        string? level = wanted.Level == inForce ? null : wanted.Level;
        if (stage is null && level is null)
        {
            return null;
        }
        await (level is null ? Task.CompletedTask : Target.RequireAsync("ALTER_CONFIGS", schema: name));
        await (stage is null ? Task.CompletedTask : Target.RequireAsync("WRITE", schema: name));
        // The registry can check a schema only against references that exist, and by the level that is in force.
        bool isCheckedLater = stage > 0 || (stage == 0 && level is not null && present is not null);
        if (stage == 0 && await subject.CheckAsync(wanted.Type, wanted.Text, wanted.References) is [_, ..] reasons && !isCheckedLater)
        {
            throw Target.Obstacle($"The schema is not compatible. {string.Join(' ', reasons)}");
        }
        string?[] details =
        [
            level is null ? null : $"compatibility: {inForce} -> {level}".ToLowerInvariant(),
            stage is null ? null : $"schema: a new version, of type {wanted.Type.ToLowerInvariant()}",
        ];
        return new Step(StepKind.Change, [.. details.OfType<string>()], async () =>
        {
            await subject.ConfigureAsync(level, mode: null);
            await (stage is null ? Task.CompletedTask : subject.RegisterAsync(wanted.Type, wanted.Text, wanted.References));
        })
        {
            Basis = $"{present?.Version.Number} {Plan.Digest($"{wanted.Text} {string.Join(' ', wanted.References)}")}",
            Remarks = isCheckedLater ? ["The registry checks this schema only when the step runs."] : [],
            Stage = stage ?? 0,
        };
    }
}
