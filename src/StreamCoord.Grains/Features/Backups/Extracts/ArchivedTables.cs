using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Tables;
using StreamCoord.Tables;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.Backups;

/// <summary>The tables of a backup, whose files are in a tier. Not thread-safe.</summary>
internal sealed class ArchivedTables
{
    private readonly ArchivedTree _tree = new(TableNodes.IsState, TableOptions.HeapBytes / 4);
    private string? _unreadable;

    /// <summary>Takes the archive's files in their order.</summary>
    public void Take(string file, ReadOnlyMemory<byte> content)
    {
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

    /// <exception cref="IOException">They cannot be checked.</exception>
    public (string Topic, TableState State)[] Of(BackupManifest backup)
    {
        (string Topic, TableState State)[] tables =
        [
            .. from topic in backup.Topics
            let data = _tree.ByPath.GetValueOrDefault(_tree.Service.ToAbsolute(TableNodes.PathOf(new(topic.TopicId))))?.Data
            let state = data is { Length: > 0 } ? TableJson.Read<TableState>(data) : null
            where state is not null && !TableStores.IsLocal(state.Owner)
            select (topic.Name, state),
        ];
        if ((_unreadable ?? (tables is [] ? null : TableLibraries.FindObstacle())) is { } obstacle)
        {
            throw new IOException($"The backup's tables cannot be checked. {obstacle}");
        }
        return tables;
    }
}
