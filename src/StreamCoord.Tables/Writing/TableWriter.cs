using System.Collections;
using StreamCoord.Clocks;
using StreamCoord.Partitions;
using StreamCoord.Tables.Decoding;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Maintenance;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Writing;

/// <summary>What one call of <see cref="TableWriter.AppendAsync"/> has committed.</summary>
/// <param name="Rows">The rows that were added.</param>
/// <param name="Errors">The records that went to the table of errors.</param>
/// <param name="SizeBytes">The memory that both took.</param>
/// <param name="HasMore">Whether more records were ready than one commit takes.</param>
/// <param name="Problems">Why some partitions could not be read.</param>
internal sealed record AppendOutcome(int Rows, int Errors, long SizeBytes, bool HasMore, IReadOnlyList<string> Problems);

/// <summary>
/// Writes one topic's table for one run. It holds no rows between calls. One append and one maintenance may run at the same time. After a
/// failure it can be used again, while <see cref="IsCurrentAsync"/> returns true.
/// </summary>
internal sealed class TableWriter(TableContext context, Committer committer, LiveKeys? keys) : IDisposable
{
    // Guards the committer and the keys. Only appends change the schema and the offsets, so they read those without it.
    private readonly SemaphoreSlim _turn = new(1);
    private readonly Dictionary<int, LeaderEpoch> _verifiedEpochs = [];

    public TableState State => committer.State;

    /// <summary>Starts a run. For an upsert table, this reads all its files.</summary>
    public static async Task<TableWriter> OpenAsync(TableContext context, int partitions, CancellationToken stop)
    {
        Committer committer = await new TableOpening(context, partitions, stop).OpenAsync();
        LiveKeys? keys = context.IsUpsert ? new() : null;
        foreach (DataFile file in keys is null ? [] : committer.Rows.DataFiles)
        {
            byte[] content = await committer.Folder.ReadAsync(file.Name, stop);
            await context.Compute(() => keys!.Load(file, content, committer.Deletes.Mark(file)));
        }
        return new TableWriter(context, committer, keys);
    }

    /// <inheritdoc cref="Committer.IsCurrentAsync"/>
    public async Task<bool> IsCurrentAsync()
    {
        await InTurnAsync(committer.IsCurrentAsync);
        return !committer.IsFenced;
    }

    /// <summary>Commits the next records, up to <see cref="TableOptions.CommitBytes"/>.</summary>
    /// <param name="partitions">The topic's partitions, described after the last append.</param>
    /// <param name="stop">Cancels the uploads.</param>
    public async Task<AppendOutcome> AppendAsync(IReadOnlyList<PartitionDescription> partitions, CancellationToken stop)
    {
        var reader = new BacklogReader(context, State, partitions);
        await reader.PrepareAsync(_verifiedEpochs);
        if (!reader.HasMore)
        {
            await (reader.HasAdvanced ? InTurnAsync(() => committer.CommitAsync(_ => Advance(reader), stop)) : Task.CompletedTask);
            return new(0, 0, 0, HasMore: false, reader.Problems);
        }
        KeyChanges? changes = keys is null ? null : new();
        using var translator = new RecordTranslator(committer.Rows.Metadata.Schema, await context.Topic.SyncSchemasAsync(), changes);
        await reader.ReadAsync(translator);
        var outcome = new AppendOutcome(
            translator.Rows.Count,
            translator.Errors.Count,
            translator.SizeBytes,
            reader.HasMore,
            reader.Problems
        );
        if (reader.HasAdvanced)
        {
            Encoded encoded = await context.ComputeAsync(() => Encode(translator, changes));
            await InTurnAsync(() => CommitAsync(reader, encoded, changes, stop));
        }
        return outcome;
    }

    /// <summary>Removes old rows and snapshots, or merges files once. Returns false if nothing was due.</summary>
    public async Task<bool> MaintainAsync(CancellationToken stop)
    {
        ClockReading now = context.Time.Read();
        (IcebergTable rows, IcebergTable errors, PositionDeletes deletes) = await GetInTurnAsync(() =>
            (committer.Rows, committer.Errors, committer.Deletes)
        );
        TableChange oldRows = RowRetention.Plan(rows, keys is null ? context.RetentionMs : -1, now);
        TableChange oldErrors = RowRetention.Plan(errors, context.RetentionMs, now);
        if (
            oldRows.HasFiles
            || oldErrors.HasFiles
            || rows.CountExpired(context.Options, now) + errors.CountExpired(context.Options, now) > 0
        )
        {
            await InTurnAsync(() => committer.CommitAsync(_ => new(State, committer.Deletes) { Rows = oldRows, Errors = oldErrors }, stop));
            return true;
        }
        return await TryMergeAsync(rows, deletes, isErrors: false, stop)
            || await TryMergeAsync(errors, PositionDeletes.None, isErrors: true, stop);
    }

    public void Dispose() => _turn.Dispose();

    private static Encoded Encode(RecordTranslator translator, KeyChanges? changes)
    {
        (BitArray? replaced, List<KeyHash> kept) = changes?.Resolve(translator.Rows.Count) ?? (null!, []);
        using RowBuffer rows = replaced?.HasAnySet() == true ? translator.Rows.MoveTo(translator.Rows.Schema, replaced) : translator.Rows;
        return new(rows.Schema, FileOf(rows), FileOf(translator.Errors), kept);

        static ParquetFile[] FileOf(RowBuffer buffer) => buffer.Count == 0 ? [] : [ParquetOutput.Write(buffer)];
    }

    private Commit Advance(BacklogReader reader) => new(reader.Advance(State, context.Time.Read().NowMs), committer.Deletes);

    private async Task CommitAsync(BacklogReader reader, Encoded encoded, KeyChanges? changes, CancellationToken stop)
    {
        DataFile[] added = [];
        await committer.CommitAsync(
            files =>
            {
                List<RowRef> replaced = keys?.Find(changes!.Keys) ?? [];
                if (keys?.Count - replaced.Count + encoded.Keys.Count > context.Options.UpsertKeysMax)
                {
                    throw new TableException(
                        $"The table would have more than {context.Options.UpsertKeysMax} keys. Raise Tables:UpsertKeysMax."
                    );
                }
                added = [.. encoded.Rows.Select(file => files.Add(file))];
                return Delete(Advance(reader), new() { Schema = encoded.Schema, Added = added }, replaced, files) with
                {
                    Errors = new() { Added = [.. encoded.Errors.Select(file => files.Add(file))] },
                };
            },
            stop
        );
        await UpdateKeysAsync(live =>
        {
            live.Remove(changes!.Keys);
            Array.ForEach(added, file => live.Put(file, encoded.Keys));
        });
    }

    // With keys that lack a commit, the next one would delete the wrong rows. The next run reads them from the table.
    private async Task UpdateKeysAsync(Action<LiveKeys> update)
    {
        try
        {
            await (keys is null ? Task.CompletedTask : context.Compute(() => update(keys)));
        }
        catch
        {
            committer.Fence();
            throw;
        }
    }

    private Commit Delete(Commit commit, TableChange change, IEnumerable<RowRef> rows, NewFiles files)
    {
        (PositionDeletes deletes, change) = keys is null
            ? (commit.Deletes, change)
            : commit.Deletes.Apply(committer.Rows, change, rows, files);
        return commit with { Deletes = deletes, Rows = change };
    }

    // Appends go on while the files are read and the result is uploaded.
    private async Task<bool> TryMergeAsync(IcebergTable table, PositionDeletes deletes, bool isErrors, CancellationToken stop)
    {
        if (MergePolicy.Choose(table.DataFiles, deletes.CountLive, context.Options.FileBytes) is not [_, ..] inputs)
        {
            return false;
        }
        using var merge = new FileMerge(table.Metadata.Schema, collectsKeys: keys is not null && !isErrors, context.Options.CommitBytes);
        foreach (DataFile input in inputs)
        {
            byte[] content = await committer.Folder.ReadAsync(input.Name, stop);
            await context.Compute(() => merge.Add(input.Name, content, deletes.Mark(input)));
        }
        ParquetFile merged = await context.ComputeAsync(merge.Finish);
        await InTurnAsync(committer.RequireOwnerAsync);
        TableFile name = await GetInTurnAsync(() => committer.Merging = committer.NameFile(merged.Content.Length, TableFile.Parquet));
        Task uploaded = committer.Folder.PutAsync(name, merged.Content, stop);
        await uploaded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await InTurnAsync(async () =>
        {
            committer.Merging = null;
            await uploaded;
            await ReplaceAsync(inputs, new DataFile(name, merged.Rows, merged.Metrics), isErrors ? null : merge.Keys, stop);
        });
        return true;
    }

    private async Task ReplaceAsync(DataFile[] inputs, DataFile output, List<KeyHash>? outputKeys, CancellationToken stop)
    {
        var change = new TableChange
        {
            Added = [output],
            Removed = inputs,
            IsRewrite = true,
        };
        if (outputKeys is null)
        {
            await committer.CommitAsync(_ => new(State, committer.Deletes) { Errors = change }, stop);
            return;
        }
        BitArray? outdated = keys is null ? null : await context.ComputeAsync(() => keys.FindOutdated(outputKeys, inputs));
        IEnumerable<RowRef> gone = Enumerable
            .Range(0, outputKeys.Count)
            .Where(row => outdated![row])
            .Select(row => new RowRef(output, row));
        // An upsert may have removed an input meanwhile, with its last row.
        change = change with { Removed = [.. inputs.Intersect(committer.Rows.Files)] };
        await committer.CommitAsync(files => Delete(new(State, committer.Deletes), change, gone, files), stop);
        await UpdateKeysAsync(live => live.Put(output, outputKeys, outdated));
    }

    private async Task InTurnAsync(Func<Task> work)
    {
        await _turn.WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<T> GetInTurnAsync<T>(Func<T> read)
    {
        await _turn.WaitAsync();
        T result = read();
        _turn.Release();
        return result;
    }

    // The files of one commit, of which there is at most one for each table, and the keys of the rows' file.
    private sealed record Encoded(Columns.Column Schema, ParquetFile[] Rows, ParquetFile[] Errors, List<KeyHash> Keys);
}
