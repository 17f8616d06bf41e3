using Microsoft.AspNetCore.Connections;

namespace StreamCoord.Silo.Hosting;

/// <summary>Creates the memory pools for listener sockets. Thread-safe.</summary>
internal sealed class SocketMemory : IMemoryPoolFactory<byte>
{
    /// <inheritdoc/>
    public System.Buffers.MemoryPool<byte> Create(MemoryPoolOptions? options = null) => new SocketMemoryPool();
}
