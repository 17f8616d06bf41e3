using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Tables;
using StreamCoord.Log.Tiering;
using StreamCoord.Records;
using StreamCoord.Tables;
using StreamCoord.Tables.Maintenance;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Backups;

/// <summary>The tables of a backup, and whether it can restore their rows. Not thread-safe.</summary>
internal sealed class ArchivedTables
{
    private readonly ArchivedTree _tree = new(TableNodes.IsState, TableOptions.HeapBytes / 4);

    // By the text of the topic's id. Control records count too, so a whole log has as many records as offsets.
    private readonly Dictionary<string, long> _recordCounts = [];
    private readonly Dictionary<string, long> _fileSizes = [];
    private readonly Dictionary<string, byte[]> _metadata = [];
    private HashSet<TableFile>? _currentVersions;
    private string? _unreadable;

    /// <summary>Takes the archive's log files in their order.</summary>
    public void Take(string file, ReadOnlyMemory<byte> content)
    {
        if (ArchivedLog.IsSegment(file))
        {
            string topicId = file.Split('/')[1];
            for (var batches = new BatchSequence(content.Span); batches.MoveNext(out BatchHeader header, out _); )
            {
                _recordCounts[topicId] = _recordCounts.GetValueOrDefault(topicId) + header.RecordCount;
            }
        }
        try
        {
            _tree.Take(file, content);
        }
        // If the archive is damaged, its reader says where.
        catch (Exception failure) when (failure is TreeFormatException or CopyRefusedException or InvalidDataException)
        {
            _unreadable ??= failure.Message;
        }
    }

    /// <summary>Takes a table's file, after all log files. It keeps only those that can lead to the current rows.</summary>
    public Task TakeFileAsync(string file, ReadOnlyMemory<byte> content)
    {
        string path = file[(BackupCopies.FilesRoot.Length + 1)..];
        _fileSizes[path] = content.Length;
        _currentVersions ??=
        [
            .. from znode in _tree.ByPath.Values
            where znode.Path.StartsWith($"{_tree.Service.ToAbsolute(TableNodes.States)}/", StringComparison.Ordinal)
            let state = StateIn(znode)
            from part in new[] { state?.Rows, state?.Errors }.OfType<TablePart>()
            select part.Metadata,
        ];
        if (TableFile.TryParse(path) is { } name && (name.Extension == TableFile.Avro || _currentVersions.Contains(name)))
        {
            _metadata[path] = content.ToArray();
        }
        return Task.CompletedTask;
    }

    /// <summary>Returns the tables whose files are in a tier.</summary>
    public IEnumerable<ArchivedTable> InTier(BackupManifest backup) => Of(backup).Where(table => !TableStores.IsLocal(table.State.Owner));

    /// <summary>Returns what an intact backup cannot restore, or null. It does not check what the backup leaves to a tier.</summary>
    /// <param name="backup">Its manifest.</param>
    /// <param name="files">The tables' files, if they were not passed to <see cref="TakeFileAsync"/>.</param>
    /// <param name="stop">Cancels the reads.</param>
    public async Task<string?> FindGapAsync(BackupManifest backup, IObjectStore? files, CancellationToken stop)
    {
        files ??= new ArchivedTableFiles(_fileSizes, path => Task.FromResult(_metadata[path]));
        foreach ((string topic, TableState state, _) in Of(backup).Where(each => each.NeedsFiles && TableStores.IsLocal(each.State.Owner)))
        {
            TableFolder folder = TableStores.LocalFolderIn(files, state.Owner, state.Id);
            // A quick check computes nothing.
            var verifier = new TableVerifier(folder, _ => Task.CompletedTask, stop) { IsQuick = true };
            if ((await verifier.RunAsync(state)).Problems is [var first, ..])
            {
                return $"It lacks rows of table '{topic}' whose records the topic no longer had. {first}";
            }
        }
        return _unreadable is null ? backup.Gap : $"Its tables cannot be checked. {_unreadable}";
    }

    private static TableState? StateIn(WholeZNode? znode) => znode?.Data is { Length: > 0 } data ? TableJson.Read<TableState>(data) : null;

    private IEnumerable<ArchivedTable> Of(BackupManifest backup) =>
        from topic in backup.Topics
        let id = new TopicId(topic.TopicId)
        let state = StateIn(_tree.ByPath.GetValueOrDefault(_tree.Service.ToAbsolute(TableNodes.PathOf(id))))
        where state is not null
        let isLogWhole = _recordCounts.GetValueOrDefault($"{id}") == topic.Partitions.Sum(partition => partition.End)
        select new ArchivedTable(topic.Name, state, !isLogWhole && state.Rows?.Rows + state.Errors?.Rows > 0);
}

/// <summary>A table in a backup. Immutable.</summary>
/// <param name="Topic">Its topic's name.</param>
/// <param name="State">Its state at the backup's instant.</param>
/// <param name="NeedsFiles">False if the records in the backup suffice to build it again.</param>
internal sealed record ArchivedTable(string Topic, TableState State, bool NeedsFiles);
