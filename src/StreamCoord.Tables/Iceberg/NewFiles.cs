using StreamCoord.Tables.Parquet;

namespace StreamCoord.Tables.Iceberg;

/// <summary>Names the files of one commit, and holds them until their upload. Not thread-safe.</summary>
/// <param name="name">Returns an unused name for a size and an extension.</param>
internal sealed class NewFiles(Func<int, string, TableFile> name)
{
    /// <summary>The files that must be uploaded.</summary>
    public Dictionary<TableFile, byte[]> Contents { get; } = [];

    public TableFile Add(byte[] content, string extension)
    {
        TableFile file = name(content.Length, extension);
        Contents.Add(file, content);
        return file;
    }

    public DataFile Add(ParquetFile file, bool isDeletes = false) =>
        new(Add(file.Content, TableFile.Parquet), file.Rows, file.Metrics, isDeletes) { Period = file.Period };
}
