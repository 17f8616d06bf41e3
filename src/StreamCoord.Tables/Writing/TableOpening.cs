using StreamCoord.Clocks;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Translation;

namespace StreamCoord.Tables.Writing;

/// <summary>
/// Starts a writer's run. It creates the table if there is none, and copies one that is in another owner's folder, as after a restore.
/// Single use.
/// </summary>
internal sealed class TableOpening(TableContext context, int partitions, CancellationToken stop)
{
    private const string Lost =
        "The table's files were missing after a restore or a move, so it was built again from the topic. It lacks the rows of records "
        + "that the topic no longer had.";

    /// <summary>Whether an empty table is created if there is none, or if its files are missing in another owner's folder.</summary>
    public bool MayCreate { get; init; } = true;

    /// <summary>Fences all earlier writers, and gives up what they had not committed.</summary>
    public async Task<Committer> OpenAsync()
    {
        string owner = await context.Stores.RequireOwnerAsync();
        (TableState? found, int version) = await context.Ledger.ReadAsync();
        if (found is not null && found.IsUpsert != context.IsUpsert)
        {
            throw new TableException(
                $"The table was built for {(found.IsUpsert ? "upsert" : "append")}. Set that mode again, or delete the table."
            );
        }
        if (found is null && !MayCreate)
        {
            throw new TableException("The table was deleted.");
        }
        long nowMs = context.Time.Read().NowMs;
        // Read before the run begins, so that tries during an outage of the store record nothing.
        Parts? parts = found is null ? null : await TryReadAsync(found, owner);
        TableState state =
            found is not null && parts is not null
                ? found with
                {
                    Owner = owner,
                    Run = found.Run + 1,
                    Merging = null,
                    HasForeignHistory = found.HasForeignHistory || found.Owner != owner,
                }
            : found is not null ? (Create(owner, found.Layout) with { Partitioning = found.Partitioning }).WithGaps([Lost], nowMs)
            : Create(owner, context.NewLayout);
        TableDeletion? deletion =
            found is null ? null
            : parts is null ? new(owner, found.Id, nowMs)
            : found.Owner != owner ? new(found.Owner, found.Id, nowMs)
            : new(owner, found.Id, nowMs)
            {
                Run = found.Run,
                From = found.NextFile,
                Merging = found.Merging,
            };
        parts ??= await CreatePartsAsync(state);
        if (!await context.Ledger.TryWriteAsync(state, version, deletion))
        {
            throw new TableException("The table was changed elsewhere while it was opened.");
        }
        var committer = new Committer(context, state, version + 1, parts.Rows, parts.Errors);
        await LoadDeletesAsync(committer);
        if (state.Rows is null || state.HasForeignHistory)
        {
            var change = new TableChange { DropsHistory = true };
            await committer.CommitAsync(
                _ => new(state with { HasForeignHistory = false }, committer.Deletes) { Rows = change, Errors = change },
                stop
            );
        }
        TableMetadata present = committer.Rows.Metadata;
        Partitioning unit = (context.IsUpsert ? null : context.Partitioning) ?? present.Partitioning;
        // Both partitions and decoded columns need the extended metadata.
        if (unit != present.Partitioning || (context.Decodes && !present.IsExtended))
        {
            await committer.CommitAsync(_ => new(committer.State, committer.Deletes) { Rows = new() { Partitioning = unit } }, stop);
        }
        return committer;
    }

    private TableState Create(string owner, TableLayout layout) =>
        new()
        {
            Id = context.NewId().ToString("n"),
            Owner = owner,
            IsUpsert = context.IsUpsert,
            Layout = layout,
            Partitioning =
                layout == TableLayout.First ? null
                : context.IsUpsert ? Partitioning.None
                : context.Partitioning ?? Partitioning.Day,
            Offsets = [.. Enumerable.Repeat(TableState.NotBegun, partitions)],
        };

    private async Task<Parts> CreatePartsAsync(TableState state)
    {
        string location = TableMetadata.LocationOf(context.TopicName, state.Id);
        TopicSchemas schemas = await context.Topic.SyncSchemasAsync();
        Column schema = await context.ComputeAsync(() => RecordTranslator.InitialSchema(schemas, context.RulesOf(state.Layout)));
        return new(
            new(new TableMetadata(context.NewId(), location, schema).WithPartitioning(state.Partitioning), null, []),
            new(new(context.NewId(), location, KafkaColumns.OfErrors), null, [])
        );
    }

    // Returns null if the table must be built again.
    private async Task<Parts?> TryReadAsync(TableState state, string owner)
    {
        if (state is not { Rows: { } rows, Errors: { } errors })
        {
            return await CreatePartsAsync(state);
        }
        TableFolder folder = context.Stores.Open(state.Owner, state.Id);
        try
        {
            var parts = new Parts(
                await IcebergTable.ReadAsync(folder, rows.Metadata, stop),
                await IcebergTable.ReadAsync(folder, errors.Metadata, stop)
            );
            await (state.Owner == owner ? Task.CompletedTask : CopyAsync(parts, folder, context.Stores.Open(owner, state.Id)));
            return parts;
        }
        catch (FileNotFoundException) when (state.Owner != owner && MayCreate)
        {
            return null;
        }
    }

    // Files keep their names, so an interrupted copy continues.
    private async Task CopyAsync(Parts parts, TableFolder source, TableFolder target)
    {
        IEnumerable<TableFile> used =
            from table in new[] { parts.Rows, parts.Errors }
            from file in table
                .Files.Select(each => each.Name)
                .Concat(table.Manifests.Select(each => each.Name))
                .Append(table.Metadata.Current?.ManifestList)
                .Append(table.File)
                .OfType<TableFile>()
            select file;
        foreach (TableFile file in used.Except(await target.ListAsync(stop).ToListAsync(stop)))
        {
            await context.Stores.RequireOwnerAsync();
            await target.PutAsync(file, await source.ReadAsync(file, stop), stop);
        }
    }

    private async Task LoadDeletesAsync(Committer committer)
    {
        foreach (DataFile file in committer.Rows.Files.Where(file => file.IsDeletes).OrderBy(file => file.Name.Number))
        {
            byte[] content = await committer.Folder.ReadAsync(file.Name, stop);
            committer.Deletes = await context.ComputeAsync(() => committer.Deletes.With(file, content));
        }
    }

    private sealed record Parts(IcebergTable Rows, IcebergTable Errors);
}
