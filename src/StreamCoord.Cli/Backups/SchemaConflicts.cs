using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Grains.Backups;

namespace StreamCoord.Cli.Backups;

/// <summary>Finds the schema ids in a backup's topic that mean something else, or nothing, in the running cluster. Used once.</summary>
internal sealed class SchemaConflicts(Invocation call, string topic, string target)
{
    private const int PageSize = 1_000;
    private const int NamedMax = 5;

    /// <summary>Passes on a topic's batches in their order.</summary>
    public delegate Task Reader(Action<ReadOnlyMemory<byte>> take);

    public async Task<IEnumerable<string>> FindAsync(Reader readRegistry, Reader readTopic)
    {
        var schemas = new ArchivedSchemas(topic);
        await readRegistry(batches => schemas.TakeRegistry(batches.Span));
        // The cluster that took the backup usually has them all, and the records need not be read twice.
        bool hasRegistry = schemas.All.Any();
        if (hasRegistry ? await HasAllAsync([.. schemas.All]) : await ListAsync(0, 1) is [])
        {
            return [];
        }
        await readTopic(batches => schemas.TakeRecords(batches.Span));
        (List<ArchivedSchema> different, List<ArchivedSchema> missing) = ([], []);
        foreach ((ArchivedSchema schema, bool isKey) in schemas.Used)
        {
            JsonNode? here = await call.FindAsync(RegistryApi.OfSilo.SchemaById(schema.Id, ArchivedSchemas.SubjectOf(target, isKey)));
            if ((string?)here?["schema"] != schema.Text)
            {
                (here is null ? missing : different).Add(schema);
            }
        }
        // Without a registry in the backup, the ids were issued by one that is elsewhere, or in another topic.
        List<int> foreign = [];
        foreach ((int id, bool isKey) in hasRegistry ? [] : schemas.Unknown)
        {
            if (await call.FindAsync(RegistryApi.OfSilo.SchemaById(id, ArchivedSchemas.SubjectOf(target, isKey))) is not null)
            {
                foreign.Add(id);
            }
        }
        string?[] conflicts =
        [
            foreign is []
                ? null
                : $"Its records have schema ids that this cluster uses too: {string.Join(", ", foreign.Distinct().Take(NamedMax))}. "
                    + "The backup has no schemas to compare, so consumers may read them wrongly. "
                    + "If its registry has another topic, set Schemas:Topic.",
            different is []
                ? null
                : $"Its records have schema ids that mean other schemas in this cluster: {NamesOf(different)}. Consumers would read them "
                    + "wrongly. Restore the whole backup with --data instead.",
            missing is []
                ? null
                : $"Its records have schema ids that this cluster lacks: {NamesOf(missing)}. Consumers cannot read them until you import "
                    + "those schemas with their ids.",
        ];
        return conflicts.OfType<string>();
    }

    private static string NamesOf(List<ArchivedSchema> schemas) =>
        string.Join(", ", schemas.Take(NamedMax).Select(schema => $"{schema.Id} of subject '{schema.Subject}'"))
        + (schemas.Count > NamedMax ? $" and {schemas.Count - NamedMax} more" : "");

    private async Task<JsonArray> ListAsync(int offset, int limit) =>
        (await call.SendAsync(RegistryApi.OfSilo.Schemas(subjectPrefix: ":*:", offset, limit))).AsArray();

    private async Task<bool> HasAllAsync(HashSet<ArchivedSchema> left)
    {
        for (int offset = 0, count = PageSize; left.Count > 0 && count == PageSize; offset += count)
        {
            JsonArray page = await ListAsync(offset, PageSize);
            left.ExceptWith(page.Select(each => new ArchivedSchema((int)each!["id"]!, (string)each["subject"]!, (string)each["schema"]!)));
            count = page.Count;
        }
        return left.Count == 0;
    }
}
