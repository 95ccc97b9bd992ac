# Tasks that fetch the file fetch_name from the work directory to fetch_to.
#
# Under become, Ansible's fetch loads the whole file into memory on the broker's host, and then again
# as base64. A bundle can have many GiB, so the login user gets access to it and fetches it as a stream.
- name: Find the login user
  ansible.builtin.command: id -u
  vars:
    ansible_become: false # The keyword "become" would lose against a variable of the inventory.
  register: login
  changed_when: false

- name: Let the login user read the file
  ansible.builtin.shell:
    cmd: |
      user={{ login.stdout | trim | int }} file={{ fetch_name | quote }}
      [ "$(id -u)" = "$user" ] || [ ! -e "$file" ] && exit 0
      chown "$user" . "$file" 2>/dev/null && exit 0
      setfacl -m "u:$user:x" . 2>/dev/null && setfacl -m "u:$user:r" "$file" && exit 0
      [ "$(wc -c <"$file")" -le 67108864 ] && echo small-enough-for-become && exit 0
      echo "The login user cannot be given access to $file. Install setfacl, become root, or log in as the broker's user." >&2
      exit 1
    chdir: "{{ work.path }}"
  register: access
  changed_when: false

# Ansible's fetch does not keep the file's mode.
- name: Create a private local folder
  ansible.builtin.file:
    path: "{{ fetch_to | dirname }}"
    state: directory
    mode: "0700"
  when: (fetch_to | dirname) is not exists
  delegate_to: localhost
  vars:
    ansible_become: false

- name: Fetch the file
  ansible.builtin.fetch:
    src: "{{ work.path }}/{{ fetch_name }}"
    dest: "{{ fetch_to }}"
    flat: true
    fail_on_missing: "{{ fetch_required }}"
  vars:
    ansible_become: "{{ 'small-enough-for-become' in access.stdout | default('') }}"

- name: Make the local file private
  ansible.builtin.file:
    path: "{{ fetch_to }}"
    mode: "0600"
  when: fetch_to is exists
  delegate_to: localhost
  vars:
    ansible_become: false
