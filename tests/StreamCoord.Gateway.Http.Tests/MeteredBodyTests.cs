using StreamCoord.Memory;

namespace StreamCoord.Gateway.Http.Tests;

/// <summary>Tests memory accounting for a body of unknown length.</summary>
public sealed class MeteredBodyTests
{
    private const int MB = RequestMemory.SmallBytesMax;

    private readonly RequestMemory _memory = new(64 * MB, TimeSpan.FromMilliseconds(50));

    [Fact]
    public async Task ASmallBody_TakesNothing()
    {
        await using MeteredBody body = Of(RequestMemory.UncountedBytes);
        Assert.Equal(RequestMemory.UncountedBytes, await ReadAsync(body));
        Assert.Equal(0, _memory.TakenBytes);
    }

    [Fact]
    public async Task ALargeBody_TakesMoreThanItHas_AndReturnsIt()
    {
        await using MeteredBody body = Of(5 * MB);
        Assert.Equal(5 * MB, await ReadAsync(body));
        Assert.InRange(_memory.TakenBytes, 3 * 5 * MB, _memory.BytesMax);

        body.Release();
        Assert.Equal(0, _memory.TakenBytes);
    }

    [Fact]
    public async Task ALargeBody_IsRefused_WhenTheMemoryIsTaken()
    {
        _memory.Take(60 * MB);
        await using MeteredBody body = Of(5 * MB);

        RequestException refusal = await Assert.ThrowsAsync<RequestException>(() => ReadAsync(body));

        Assert.Equal((503, true), (refusal.Error.Status, refusal.Error.IsRetriable));
        body.Release();
        Assert.Equal(60 * MB, _memory.TakenBytes);
    }

    private MeteredBody Of(int sizeBytes) => new(new MemoryStream(new byte[sizeBytes]), _memory, forms: 3);

    private static async Task<long> ReadAsync(MeteredBody body)
    {
        using var whole = new MemoryStream();
        await body.CopyToAsync(whole, TestContext.Current.CancellationToken);
        return whole.Length;
    }
}
