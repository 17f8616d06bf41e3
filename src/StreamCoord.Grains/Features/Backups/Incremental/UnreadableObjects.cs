using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Reports an object as damaged if it cannot be read while the rest of the target can, as on a bad sector or in an archive class.
/// Otherwise that object would fail every later backup. Stateless.
/// </summary>
internal sealed class UnreadableObjects(IObjectStore target) : IObjectStore
{
    private const int TriesMax = 3;

    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) => target.PutAsync(key, content, stop);

    public async Task GetAsync(string key, long position, Memory<byte> into, CancellationToken stop)
    {
        try
        {
            await target.GetAsync(key, position, into, stop);
        }
        catch (IOException failure) when (failure is not (FileNotFoundException or TierException { IsDamage: true }))
        {
            // The first read may still use its memory, so this call fails in any case.
            for (int tried = 0; tried < TriesMax; tried++)
            {
                if (await CanReadAsync(key, position, into.Length) || !await CanReadAsync(TierSetup.MarkerOf(key.Split('/')[0]), 0, 1))
                {
                    throw;
                }
            }
            throw new TierException($"The object '{key}' cannot be read: {failure.Message}", failure) { IsDamage = true };
        }

        async Task<bool> CanReadAsync(string tried, long from, int sizeBytes)
        {
            try
            {
                await target.GetAsync(tried, from, new byte[sizeBytes], stop);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    public IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(string folder, CancellationToken stop) =>
        target.ListFolderAsync(folder, stop);

    public Task DeleteAsync(string key, CancellationToken stop) => target.DeleteAsync(key, stop);
}
