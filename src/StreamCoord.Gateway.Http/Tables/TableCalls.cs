using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Tables;

namespace StreamCoord.Gateway.Http.Tables;

/// <summary>Calls the silo's tables, and translates their failures.</summary>
internal static class TableCalls
{
    public static Task<T> CallTablesAsync<T>(this HttpContext context, Func<ITables, Task<T>> call) => context.CallAsync(call);

    public static async Task<T> CallAsync<TTables, T>(this HttpContext context, Func<TTables, Task<T>> call)
    {
        TTables tables = context.RequestServices.GetService<TTables>()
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
        new(GatewayErrors.NotFound($"There is no table '{topic}'. Create it with 'streamcoord tables create {topic}'."));
}
