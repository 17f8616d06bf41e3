using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>Calls the silo's tables, and translates their failures.</summary>
internal static class TableCalls
{
    public static async Task<T> CallTablesAsync<T>(this HttpContext context, Func<ITables, Task<T>> call)
    {
        ITables tables = context.RequestServices.GetService<ITables>()
            ?? throw new RequestException(GatewayErrors.NotFound("This host has no tables. Use the HTTP listener of a silo."));
        try
        {
            return await call(tables);
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }

    public static RequestException NoTable(string topic) =>
        new(GatewayErrors.NotFound($"There is no table '{topic}'. To create it, set streamcoord.table=append on the topic of that name."));
}
