using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Memory;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>The request memory for parsing one request's schema. Dispose it once.</summary>
internal sealed class ParserMemory(RequestMemory memory, long takenBytes) : IDisposable
{
    /// <summary>Reserves the memory, unless the schema is small.</summary>
    /// <exception cref="RequestException">The wait for memory timed out: 503.</exception>
    public static async ValueTask<ParserMemory?> TakeAsync(
        HttpContext context,
        SchemaParser parser,
        RegistryState state,
        string subject,
        SchemaRequest request
    )
    {
        long neededBytes = parser.EstimateMemory(state, subject, request);
        if (neededBytes <= RequestMemory.UncountedBytes)
        {
            return null;
        }
        RequestMemory memory = context.RequestServices.GetRequiredService<RequestMemory>();
        // Waiting requests hold memory for their bodies, so a larger reservation might never fit. Two of this size do not fit together.
        neededBytes = Math.Min(neededBytes, (memory.LargeBytesMax / 2) + 1);
        await memory.TakeOrRefuseAsync(neededBytes, context.RequestAborted);
        return new ParserMemory(memory, neededBytes);
    }

    /// <inheritdoc/>
    public void Dispose() => memory.Return(takenBytes);
}
