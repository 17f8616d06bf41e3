namespace StreamCoord.Log.Tiering;

/// <summary>
/// A bucket or directory of objects that never change. Keys use '/'. Thread-safe. A call that fails or stalls throws <see
/// cref="IOException"/>, and may still use its memory afterwards.
/// </summary>
public interface IObjectStore
{
    /// <summary>
    /// What a writer puts into a new key, before its extension. An encrypting store accepts no plain object under a key with its mark.
    /// </summary>
    string KeyMark => "";

    /// <summary>Stores an object, which appears whole or not at all. Durable on completion.</summary>
    Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop);

    /// <summary>Fills the target from a position of an object.</summary>
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop);

    /// <summary>Lists the objects in and below a folder, whose name ends with '/'. Those of one folder are listed together.</summary>
    IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop);

    /// <summary>Deletes an object, if it exists.</summary>
    Task DeleteAsync(string key, CancellationToken stop);
}
