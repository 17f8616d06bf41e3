using System.Security.Cryptography;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary>
/// Handles /v1/users: users stored in the cluster, each with credentials for both SCRAM mechanisms. A change is durable before the response
/// is sent. Thread-safe.
/// </summary>
internal sealed class UserResource(ISecurityStore store, UserDirectory users)
{
    private const int SaltBytes = 20;

    public Task<StoredUsers> ListAsync() =>
        Task.FromResult(
            new StoredUsers([
                .. store
                    .Current.Users.OrderBy(user => user.Key, StringComparer.Ordinal)
                    .Select(user => new StoredUser(user.Key, [.. user.Value.All.Select(credential => credential.Mechanism.Name())])
                    {
                        IsHidden = users.IsConfigured(user.Key),
                    }),
            ])
            {
                Configured = [.. users.Configured.Order(StringComparer.Ordinal)],
            }
        );

    public async Task PutAsync(HttpContext context)
    {
        string user = RequestParameters.Route(context, "user");
        PasswordBody body = await JsonBody.ReadAsync<PasswordBody>(context);
        if (SaslPrep.TryPrepare(user) != user || string.IsNullOrEmpty(body.Password) || SaslPrep.TryPrepare(body.Password) is null)
        {
            RequestException.Throw(
                GatewayErrors.InvalidRequest("The user name or password contains invalid characters, or 'password' is missing.")
            );
        }
        await AlterAsync(user, mechanism =>
            ScramCredential.FromPassword(mechanism, body.Password, RandomNumberGenerator.GetBytes(SaltBytes), ScramCredential.IterationsMin)
        );
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    public async Task DeleteAsync(HttpContext context)
    {
        string user = RequestParameters.Route(context, "user");
        if (!store.Current.Users.TryGetValue(user, out UserCredentials? credentials))
        {
            throw new RequestException(
                GatewayErrors.NotFound(
                    $"There is no stored user '{user}'. Users defined in the silo's configuration must be changed there."
                )
            );
        }
        StoreOutcome outcome = await store.AlterUserAsync(
            user,
            credentials.All.ToDictionary(credential => credential.Mechanism, _ => (ScramCredential?)null)
        );
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task AlterAsync(string user, Func<SaslMechanism, ScramCredential> credentialFor)
    {
        SaslMechanism[] mechanisms = [SaslMechanism.ScramSha256, SaslMechanism.ScramSha512];
        StoreOutcome outcome = await store.AlterUserAsync(
            user,
            mechanisms.ToDictionary(mechanism => mechanism, mechanism => (ScramCredential?)credentialFor(mechanism))
        );
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
    }
}
