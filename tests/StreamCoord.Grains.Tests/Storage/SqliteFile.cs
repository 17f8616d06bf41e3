using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Storage;

internal sealed class SqliteFile : IDatabaseSource
{
    private readonly TemporaryDirectory _directory = new();

    public string FilePath => _directory.Combine("streamcoord.db");

    public Task<Database> OpenAsync() => Database.OpenEmbeddedAsync(FilePath);

    public ValueTask DisposeAsync()
    {
        _directory.Dispose();
        return ValueTask.CompletedTask;
    }
}
