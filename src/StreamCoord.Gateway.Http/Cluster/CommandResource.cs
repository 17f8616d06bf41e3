using System.Text;
using System.Text.Json.Nodes;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>Serves ZooKeeper's AdminServer commands under /commands, in the format that existing monitoring expects. Thread-safe.</summary>
internal sealed class CommandResource(IServerCommands commands)
{
    /// <summary>Lists the supported commands as a page of links.</summary>
    public Task ListAsync(HttpContext context)
    {
        byte[] page = Encoding.UTF8.GetBytes(
            string.Concat(commands.Names.Select(name => $"<a href=\"/commands/{name}\">{name}</a>\n<br/>\n"))
        );
        context.Response.ContentType = "text/html; charset=utf-8";
        context.Response.ContentLength = page.Length;
        return context.Response.Body.WriteAsync(page, context.RequestAborted).AsTask();
    }

    /// <summary>Runs the command named in the path.</summary>
    public Task GetAsync(HttpContext context) => RunAsync(context, RequestParameters.Route(context, "command"));

    /// <summary>Runs a command by name. Commands with their own route call this directly.</summary>
    public async Task RunAsync(HttpContext context, string name)
    {
        ServerCommandReply reply = await commands.RunAsync(name);
        int status = (reply.Error, reply.IsKnown) switch
        {
            (null, _) => StatusCodes.Status200OK,
            (_, true) => StatusCodes.Status501NotImplemented,
            _ => StatusCodes.Status404NotFound,
        };
        context.Response.Headers.CacheControl = "no-store";
        JsonObject body = reply.Members;
        if (context.Caller() == Principal.Anonymous)
        {
            RemoveClients(body);
        }
        body["command"] = reply.Command;
        body["error"] = reply.Error;
        await JsonReply.WriteAsync(context, status, writer => body.WriteTo(writer));
    }

    // Clients without a login do not see other clients, even where access control lists allow the command.
    private static void RemoveClients(JsonNode? node)
    {
        if (node is JsonArray list)
        {
            list.ToList().ForEach(RemoveClients);
        }
        else if (node is JsonObject members)
        {
            foreach ((string name, JsonNode? value) in members.ToList())
            {
                if (name == "remote_socket_address" || name.Contains("session_id", StringComparison.Ordinal))
                {
                    members.Remove(name);
                }
                else
                {
                    RemoveClients(value);
                }
            }
        }
    }
}
