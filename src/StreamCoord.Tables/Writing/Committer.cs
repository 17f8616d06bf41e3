using System.Text;
using StreamCoord.Clocks;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Writing;

/// <summary>What one commit does. Its files are in the <see cref="NewFiles"/> that it was planned with.</summary>
internal sealed record Commit(TableState State, PositionDeletes Deletes)
{
    public TableChange Rows { get; init; } = TableChange.None;

    public TableChange Errors { get; init; } = TableChange.None;
}

/// <summary>
/// Holds the committed version of a table for one run, and replaces it: it uploads a commit's files, and then swaps the state. Every name
/// that it hands out ends in a snapshot or in a deletion. One call at a time.
/// </summary>
internal sealed class Committer(TableContext context, TableState state, int version, IcebergTable rows, IcebergTable errors)
{
    private readonly string _nonce = context.NewId().ToString("n")[^8..];

    // The names that were handed out since the last commit, and that of a running merge.
    private readonly HashSet<TableFile> _unsettled = [];
    private long _nextFile = state.NextFile;
    private int _version = version;

    public TableState State { get; private set; } = state;

    public IcebergTable Rows { get; private set; } = rows;

    public IcebergTable Errors { get; private set; } = errors;

    public PositionDeletes Deletes { get; set; } = PositionDeletes.None;

    public TableFolder Folder { get; } = context.Stores.Open(state.Owner, state.Id);

    /// <summary>A file that is uploaded while other commits go on. They do not give it up.</summary>
    public TableFile? Merging { get; set; }

    /// <summary>True once the stored state is or may be another than this one. The table must then be opened again.</summary>
    public bool IsFenced { get; private set; }

    public TableFile NameFile(int sizeBytes, string extension)
    {
        var file = new TableFile(_nextFile++, State.Run, _nonce, sizeBytes, extension) { Mark = Folder.KeyMark };
        _unsettled.Add(file);
        return file;
    }

    /// <summary>Returns false if the table was deleted, has another writer, or was fenced before.</summary>
    public async Task<bool> IsCurrentAsync() => !(IsFenced |= (await context.Ledger.ReadAsync()).Version != _version);

    /// <summary>Refuses all further commits.</summary>
    public void Fence() => IsFenced = true;

    /// <summary>Completes if files may be uploaded now.</summary>
    public async Task RequireOwnerAsync() => RequireCurrent(await context.Stores.RequireOwnerAsync() == State.Owner);

    /// <summary>Durable on completion. After a failure, nothing has changed, unless <see cref="IsFenced"/> is true.</summary>
    public async Task CommitAsync(Func<NewFiles, Commit> plan, CancellationToken stop)
    {
        await RequireOwnerAsync();
        (var files, ClockReading now, List<TableFile> unused) = (new NewFiles(NameFile), context.Time.Read(), []);
        (Commit commit, IcebergTable nextRows, IcebergTable nextErrors) = await context.ComputeAsync(() =>
        {
            Commit planned = plan(files);
            return (
                planned,
                Rows.Apply(planned.Rows, files, unused, context.Options, now),
                Errors.Apply(planned.Errors, files, unused, context.Options, now)
            );
        });
        TableFile[] added = [.. commit.Rows.Added.Concat(commit.Errors.Added).Select(file => file.Name)];
        unused.AddRange(_unsettled.Except(files.Contents.Keys).Except(added).Where(file => file != Merging));
        TableDeletion? deletion = unused is []
            ? null
            : new(State.Owner, State.Id, now.NowMs)
            {
                List = files.Add(Encoding.UTF8.GetBytes(string.Join('\n', unused)), TableFile.Trash),
            };
        foreach (KeyValuePair<TableFile, byte[]>[] some in files.Contents.Chunk(TableFolder.Concurrency))
        {
            await Task.WhenAll(some.Select(file => Folder.PutAsync(file.Key, file.Value, stop)));
        }
        TableState next = commit.State with
        {
            NextFile = _nextFile,
            Merging = Merging,
            Partitioning = nextRows.Metadata.IsExtended ? nextRows.Metadata.Partitioning : null,
            Rows = Describe(nextRows, commit.Deletes, commit.Rows, State.Rows, now.NowMs),
            Errors = Describe(nextErrors, PositionDeletes.None, commit.Errors, State.Errors, now.NowMs),
        };
        // Stays set if the write throws, because its outcome is then unknown.
        IsFenced = true;
        IsFenced = !await context.Ledger.TryWriteAsync(next, _version, deletion);
        RequireCurrent(true);
        (State, Rows, Errors, Deletes, _version) = (next, nextRows, nextErrors, commit.Deletes, _version + 1);
        _unsettled.RemoveWhere(file => file != Merging);
    }

    private static TablePart Describe(IcebergTable table, PositionDeletes deletes, TableChange change, TablePart? before, long nowMs) =>
        new(
            table.File!,
            table.DataFiles.Sum(deletes.CountLive),
            table.Files.Count(),
            table.Files.Sum(file => (long)file.Name.SizeBytes),
            change is { IsRewrite: false, HasOldRows: false, Added.Count: > 0 } ? nowMs : before?.WrittenMs ?? 0
        );

    private void RequireCurrent(bool isCurrent)
    {
        if (IsFenced |= !isCurrent)
        {
            throw new TableException("The table was changed elsewhere, and is opened again.");
        }
    }
}
