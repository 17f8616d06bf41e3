namespace StreamCoord.Grains.Tests.Storage;

/// <summary>Creates databases of one type, so that the same tests can run on every type.</summary>
public interface IDatabaseSource : IAsyncDisposable
{
    /// <summary>Opens the database. Every call opens the same one.</summary>
    internal Task<Database> OpenAsync();
}
