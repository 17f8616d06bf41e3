using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Apply;

/// <summary>Users. The cluster keeps only hashes, so a password is set for a new user, and is neither compared nor exported.</summary>
internal sealed class UserSection(Target target) : Section<Reference, StoredUser>(target, "users", "user")
{
    public override void Read(YamlValue content)
    {
        foreach (YamlValue user in content.Entries())
        {
            YamlValue password = user.Fields("password").Required("password");
            password.Require(password.IsMapping ? null : "A password must not be in this file. Write {env: NAME} or {file: PATH}.");
            Add(user.Key, new Reference(password), user);
        }
    }

    public override Task<JsonNode> ExportAsync() => Task.FromResult<JsonNode>(new JsonObject());

    protected override async Task<IReadOnlyDictionary<string, StoredUser>> FindAsync(IReadOnlyList<string> names) =>
        (await Call.SendAsync(AccessApi.Users())).Users.ToDictionary(user => user.Name);

    protected override async Task<Step> CreateAsync(string name, Reference wanted)
    {
        await Target.RequireAsync("ALTER");
        string password = wanted.Read().TrimEnd('\r', '\n');
        return password == ""
            ? throw Target.Obstacle($"The password {wanted} is empty.")
            : new Step(StepKind.Create, [$"password: {wanted}"], () =>
                Call.SendAsync(AccessApi.SetUser(name), ApiClient.Json(new PasswordBody(password)))
            );
    }

    protected override async Task<Step> DeleteAsync(string name, StoredUser present)
    {
        await Target.RequireAsync("ALTER");
        return new Step(StepKind.Delete, [], () => Call.SendAsync(AccessApi.RemoveUser(name)))
        {
            Loss = "This deletes the user's password and delegation tokens.",
        };
    }
}
